package io.holdfast.node.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.holdfast.node.state.Timing.Wait;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class TimingTest {
    @Test
    void theProductKeepsItsRealValues() {
        assertThat(Timing.REAL.clock()).isSameAs(InstantSource.system());
        assertThat(Wait.values())
                .extracting(wait -> wait + " " + Timing.REAL.durationOf(wait))
                .containsExactly(
                        "MAX_LOOP_PAUSE PT1M",
                        "AGENT_LOST PT1M",
                        "AGENT_PROBE PT30S",
                        "CATALOG_SWEEP PT1M",
                        "NO_LEADER_ALERT PT20S",
                        "ALERT_RETRY PT10S");
    }

    @Test
    void aDerivedTimingChangesOnlyWhatWasNamed() {
        Timing derived = Timing.REAL
                .with(Wait.AGENT_LOST, Duration.ofSeconds(3))
                .withClock(() -> Instant.EPOCH)
                .with(Wait.ALERT_RETRY, Duration.ofSeconds(1));

        assertThat(derived.clock().instant()).isEqualTo(Instant.EPOCH);
        assertThat(derived.durationOf(Wait.AGENT_LOST)).hasSeconds(3);
        assertThat(derived.durationOf(Wait.ALERT_RETRY)).hasSeconds(1);
        assertThat(derived.durationOf(Wait.AGENT_PROBE)).hasSeconds(30);
    }

    @Test
    void aWaitOfZeroIsRefused() {
        assertThatIllegalArgumentException().isThrownBy(() -> Timing.REAL.with(Wait.MAX_LOOP_PAUSE, Duration.ZERO));
    }

    @Test
    @Timeout(30)
    void theLongestPauseLimitsBusyAndIdleLoops() throws InterruptedException {
        AtomicLong nanos = new AtomicLong();
        IdleBackoff backoff = new IdleBackoff(nanos::get, Timing.REAL.with(Wait.MAX_LOOP_PAUSE, Duration.ofMillis(1)));

        backoff.sleep(Duration.ofHours(1), Duration.ofHours(1));
        nanos.set(IdleBackoff.IDLE_TIMEOUT.toNanos());
        assertThat(backoff.isIdle()).isTrue();
        backoff.sleep(Duration.ofHours(1), Duration.ofHours(1));
    }
}
