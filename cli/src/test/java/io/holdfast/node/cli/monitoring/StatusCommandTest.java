package io.holdfast.node.cli.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import org.junit.jupiter.api.Test;

class StatusCommandTest {
    @Test
    void aMemberOfAPoolIsNotDamagedByAnotherOnesTrouble() {
        Set<String> own = Set.of("l1");

        assertThat(StatusCommand.isDamageOf(own, "storage l5 of its pool does not answer. The"))
                .isFalse();
        assertThat(StatusCommand.isDamageOf(own, "storage l5 of its pool lacks chunks"))
                .isFalse();
        assertThat(StatusCommand.isDamageOf(own, "storage l1 of its pool lacks chunks"))
                .isTrue();
        assertThat(StatusCommand.isDamageOf(own, "3 chunks are damaged")).isTrue();
    }
}
