package io.holdfast.node.service.resources;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;

class DatabaseSourceCheckTest {
    @Test
    void onlyANewSourceIsRefused() {
        List<String> sources = List.of("/srv", "mariadb://r&d", "mysql://host/shop");

        assertThatThrownBy(() -> DatabaseSourceCheck.check("db1", sources, List.of(), List.of()))
                .hasMessageContaining("mysql://host/shop");
        DatabaseSourceCheck.check("db1", sources, List.of("mysql://host/shop"), List.of());
        DatabaseSourceCheck.check("db1", List.of("disk://vol1"), List.of(), List.of("disk"));
    }

    @Test
    void aSourceOfAnUnknownKindIsRefusedUntilItsPackageIsThere() {
        List<String> sources = List.of("/srv", "docker://vol");

        assertThatThrownBy(() -> DatabaseSourceCheck.check("db1", sources, List.of(), List.of()))
                .hasMessageContaining("no agent can back up docker://vol");
        DatabaseSourceCheck.check("db1", sources, List.of(), List.of("docker"));
    }
}
