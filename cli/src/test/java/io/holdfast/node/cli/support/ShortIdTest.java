package io.holdfast.node.cli.support;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ShortIdTest {
    private static final UUID ONE = UUID.fromString("0192f3c1-aa00-7000-8000-000000000000");
    private static final UUID OTHER = UUID.fromString("0192f3c1-ab00-7000-8000-000000000000");

    private static UUID meant(String word) {
        return ShortId.parse(word).resolve("job", "holdfast jobs", () -> Stream.of(ONE, OTHER));
    }

    @Test
    void aBeginningOfItsOwnIsEnough() {
        assertThat(meant("0192F3C1-AB")).isEqualTo(OTHER);
    }

    @Test
    void nothingIsGuessed() {
        assertThatThrownBy(() -> meant("0192f3c1-a")).hasMessageContaining("More than one job");
        assertThatThrownBy(() -> meant("0193")).hasMessageContaining("No job begins");
        for (String word : List.of("", "019", "db1x", "0192-", ONE + "0")) {
            assertThatThrownBy(() -> meant(word)).hasMessageContaining("is not an id");
        }
    }
}
