package io.holdfast.common;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class RetryTest {
    private static final Duration MINUTE = Duration.ofMinutes(1);

    /** Starts where the monotonic clock overflows. */
    private static final class VirtualTime implements Retry.Time {
        Duration slept = Duration.ZERO;

        @Override
        public long nanos() {
            return Long.MAX_VALUE + slept.toNanos();
        }

        @Override
        public void sleep(Duration length) {
            slept = slept.plus(length);
        }
    }

    private final VirtualTime time = new VirtualTime();

    @Test
    void theFirstAttemptIsAtOnceAndTheLastAtTheLimit() {
        List<Long> minutes = new ArrayList<>();

        assertThat(new Retry(time, Duration.ofMinutes(3), MINUTE).until(() -> !minutes.add(time.slept.toMinutes())))
                .isFalse();
        assertThat(minutes).containsExactly(0L, 1L, 2L, 3L);
    }

    @Test
    void theWaitEndsWhenTheConditionHolds() {
        assertThat(new Retry(time, Duration.ofHours(1), MINUTE).until(() -> time.slept.toMinutes() == 2))
                .isTrue();
        assertThat(time.slept).hasMinutes(2);
    }

    @Test
    void aLimitOfZeroNeverSleeps() throws InterruptedException {
        assertThat(new Retry(time, Duration.ZERO, MINUTE).pause()).isFalse();
        assertThat(time.slept).isZero();
    }

    @Test
    void anInterruptEndsTheWaitAndIsNotLost() {
        Retry retry = Retry.upTo(Duration.ofHours(1), MINUTE);
        Thread.currentThread().interrupt();

        assertThat(retry.until(() -> false)).isFalse();
        assertThatThrownBy(retry::pause).isInstanceOf(InterruptedException.class);
    }
}
