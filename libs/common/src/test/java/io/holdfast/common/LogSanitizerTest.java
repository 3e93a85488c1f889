package io.holdfast.common;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LogSanitizerTest {
    @Test
    void truncationSplitsNoCharacter() {
        assertThat(LogSanitizer.of("💾💾💾", 3)).isEqualTo("💾 ...");
    }
}
