package io.holdfast.replication.ship;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class SendPacerTest {
    private static final long SECOND = 1_000_000_000;
    private final SendPacer pacer = new SendPacer(0);

    @Test
    void aFrameWaitsUntilTheOneBeforeIsPaidForAtTheRateOfTheMoment() {
        assertThat(pacer.delay(1_000, 0)).isZero();
        pacer.recordSent(5_000);
        assertThat(pacer.delay(1_000, SECOND)).isEqualTo(Duration.ofSeconds(4));
        assertThat(pacer.delay(2_000, SECOND)).isEqualTo(Duration.ofSeconds(2));
        assertThat(pacer.delay(FrameShipper.NO_LIMIT, SECOND)).isZero();
    }

    @Test
    void anIdleNightOrOneWithoutALimitCountsForNothing() {
        pacer.recordSent(1 << 30);
        assertThat(pacer.delay(FrameShipper.NO_LIMIT, 0)).isZero();
        assertThat(pacer.delay(1_000, 36_000 * SECOND)).isZero();
        pacer.recordSent(1_100);
        assertThat(pacer.delay(1_000, 36_000 * SECOND)).isEqualTo(Duration.ofSeconds(1));
    }
}
