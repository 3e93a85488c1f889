package io.holdfast.node.api;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Points in time as people read them. */
class MomentTest {
    @Test
    void aMessageNamesTheTimeAlone() {
        assertThat("locked until " + Moment.of(1)).isEqualTo("locked until 1970-01-01T00:00:00.000001Z");
    }
}
