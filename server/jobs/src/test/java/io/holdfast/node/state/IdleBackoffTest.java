package io.holdfast.node.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.replication.state.ClusterState;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class IdleBackoffTest {
    private static final Duration NEVER = Duration.ofDays(1);

    private final AtomicLong nanos = new AtomicLong();
    private final IdleBackoff backoff = new IdleBackoff(nanos::get, Timing.REAL);

    @Test
    void aNodeThatWasJustStirredTakesTheShortPause() throws Exception {
        nanos.set(IdleBackoff.IDLE_TIMEOUT.toNanos() - 1);
        assertThat(backoff.isIdle()).isFalse();
        backoff.sleep(Duration.ofMillis(1), NEVER);
    }

    @Test
    void theRestOfACalmNodeEndsByItself() throws Exception {
        nanos.set(IdleBackoff.IDLE_TIMEOUT.toNanos());
        backoff.sleep(NEVER, Duration.ofMillis(1));
        assertThat(backoff.isIdle()).isTrue();
    }

    @Test
    void anEntryOfTheLogWakesEveryLoop() throws Exception {
        nanos.set(IdleBackoff.IDLE_TIMEOUT.toNanos());
        List<FutureTask<Boolean>> loops = List.of(resting(), resting());
        backoff.applied(UUID.randomUUID(), 1, 1, ClusterState.empty());
        for (FutureTask<Boolean> loop : loops) {
            assertThat(loop.get()).as("calm when it woke").isFalse();
        }
    }

    private FutureTask<Boolean> resting() throws InterruptedException {
        FutureTask<Boolean> loop = new FutureTask<>(() -> {
            backoff.sleep(NEVER, NEVER);
            return backoff.isIdle();
        });
        Thread thread = Thread.ofPlatform().daemon().start(loop);
        Polling.await().until(() -> thread.getState() == Thread.State.TIMED_WAITING);
        return loop;
    }

    @Test
    void aFailedRoundIsFollowedByAPause() {
        Duration pause = Duration.ofMillis(20);
        AtomicLong failures = new AtomicLong();
        Runnable failing = () -> {
            throw new IllegalStateException("closed");
        };
        long start = System.nanoTime();

        backoff.repeat(pause, NEVER, () -> failures.get() == 3, failing, _ -> failures.incrementAndGet());

        assertThat(System.nanoTime() - start).isGreaterThanOrEqualTo(3 * pause.toNanos());
    }
}
