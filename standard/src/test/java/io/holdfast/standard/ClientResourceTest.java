package io.holdfast.standard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ClientResourceTest {
    private static ClientResource client(String... sources) {
        return new ClientResource(
                "db1",
                Endpoint.parse("10.10.11.22:3456"),
                Optional.empty(),
                List.of(sources),
                false,
                "ada",
                "main",
                "daily",
                Optional.empty(),
                false,
                BackupRules.NONE,
                Optional.empty(),
                false,
                ClientResource.DEFAULT_AWAY_LIMIT,
                false,
                false,
                false);
    }

    @Test
    void sourcesAreInOneFolder() {
        assertThat(client("/home/").sourcePath()).isEqualTo("/home");
        assertThat(client("/").sourcePath()).isEqualTo("/");
        assertThat(client("/home", "/etc").sourcePath()).isEqualTo("/");
        assertThat(client("/srv/a", "/srv/ab/c").sourcePath()).isEqualTo("/srv");
        assertThat(client("/srv/a", "/srv/ab/c").parts()).containsExactly("/srv/a", "/srv/ab/c");
        assertThat(client("/srv", "/srv/a").sourcePath()).isEqualTo("/srv");
        assertThat(client("/srv", "/srv/a").parts()).as("it has all").isEmpty();
        assertThat(client("/srv", "/srv/data", "/etc").parts()).containsExactly("/srv", "/etc");
        assertThat(client("/home").parts()).isEmpty();
        assertThat(client("/home/.ssh", "/srv/a..b").sources()).hasSize(2);
        for (String roundabout : List.of("/srv/../etc", "/srv/..", "/srv//a", "/./a", "/a/.")) {
            assertThatThrownBy(() -> client(roundabout)).as(roundabout).isInstanceOf(FormatException.class);
        }
    }

    @Test
    void sourcesRoundTripThroughTheResource() {
        ClientResource two = client("/home", "/etc");
        assertThat(ClientResource.of(two.toResource(new UUID(1, 2)))).isEqualTo(two);
    }

    @Test
    void badSourcesAreRefused() {
        assertThatThrownBy(() -> client("/home", "etc")).hasMessageContaining("absolute path");
        assertThatThrownBy(() -> client()).hasMessageContaining("0 paths");
        List<String> many = Collections.nCopies(3, "/" + "x".repeat(4_000));
        assertThatThrownBy(() -> client(many.get(0) + "a", many.get(1) + "b", many.get(2) + "c"))
                .hasMessageContaining("8000 characters");
    }
}
