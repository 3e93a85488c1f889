package io.holdfast.replication.ship;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class PoolReturnWaitTest {
    private final PoolReturnWait wait = new PoolReturnWait(Duration.ofNanos(100));

    @Test
    void aPoolThatWasNeverAwayIsNotWaitedFor() {
        assertThat(wait.shouldWait(false, 0)).isFalse();
    }

    @Test
    void theWaitEndsWithTheLastMember() {
        wait.recordOutage();
        assertThat(wait.shouldWait(false, 1_000)).isTrue();
        assertThat(wait.shouldWait(true, 1_001)).isFalse();
        assertThat(wait.shouldWait(false, 1_002))
                .as("a later loss of one member")
                .isFalse();
    }

    @Test
    void anOutageDuringTheWaitDoesNotExtendItAndALaterOneBeginsAnother() {
        wait.recordOutage();
        assertThat(wait.shouldWait(false, 1_000)).isTrue();
        wait.recordOutage();
        assertThat(wait.shouldWait(false, 1_099)).isTrue();
        assertThat(wait.shouldWait(false, 1_100)).isFalse();
        assertThat(wait.shouldWait(false, 1_101)).isFalse();

        wait.recordOutage();
        assertThat(wait.shouldWait(false, 2_000)).isTrue();
    }
}
