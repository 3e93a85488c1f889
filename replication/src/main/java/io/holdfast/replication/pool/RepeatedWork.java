package io.holdfast.replication.pool;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Work of one member that comes in rounds, one at a time. A round outlives the job that began it, so the grid may change while it
 * runs. Thread-safe.
 */
final class RepeatedWork {
    private static final Logger LOG = LoggerFactory.getLogger(RepeatedWork.class);
    private static final Duration RETRY_DELAY = Duration.ofMinutes(1);

    private final String name;
    private final Supplier<Duration> round;
    private final Executor executor;
    private final LongSupplier nanoClock;
    private CompletableFuture<Void> currentRound = CompletableFuture.completedFuture(null);
    private volatile long dueNanos;

    /** @param round runs one round, and returns the delay before the next */
    RepeatedWork(String name, Supplier<Duration> round, Executor executor, LongSupplier nanoClock) {
        this.name = name;
        this.round = round;
        this.executor = executor;
        this.nanoClock = nanoClock;
        this.dueNanos = nanoClock.getAsLong();
    }

    /**
     * Starts a round if one has been due for {@code time} and none is running.
     *
     * @return the latest round
     */
    synchronized CompletableFuture<Void> runIfDueFor(Duration time) {
        if (currentRound.isDone() && nanoClock.getAsLong() - dueNanos >= time.toNanos()) {
            currentRound = CompletableFuture.runAsync(this::run, executor);
        }
        return currentRound;
    }

    Duration untilDue() {
        return Duration.ofNanos(Math.max(0, dueNanos - nanoClock.getAsLong()));
    }

    private void run() {
        Duration pause = RETRY_DELAY;
        try {
            pause = round.get();
        } catch (RuntimeException | OutOfMemoryError e) {
            LOG.warn("The pool's {} failed; will retry", name, e);
        }
        dueNanos = nanoClock.getAsLong() + pause.toNanos();
    }
}
