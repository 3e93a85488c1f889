package io.holdfast.common;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class OneLineTest {
    @Test
    void aCutLeavesNoHalfOfASign() {
        assertThat(OneLine.of("💾💾💾", 3)).isEqualTo("💾 ...");
    }
}
