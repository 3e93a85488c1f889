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
    private static final Duration AFTER_FAILURE = Duration.ofMinutes(1);

    private final String name;
    private final Supplier<Duration> round;
    private final Executor threads;
    private final LongSupplier nanos;
    private CompletableFuture<Void> current = CompletableFuture.completedFuture(null);
    private volatile long due;

    /** @param round runs one round, and returns the delay before the next */
    RepeatedWork(String name, Supplier<Duration> round, Executor threads, LongSupplier nanos) {
        this.name = name;
        this.round = round;
        this.threads = threads;
        this.nanos = nanos;
        this.due = nanos.getAsLong();
    }

    /**
     * Starts a round if one has been due for {@code time} and none is running.
     *
     * @return the latest round
     */
    synchronized CompletableFuture<Void> runIfDueFor(Duration time) {
        if (current.isDone() && nanos.getAsLong() - due >= time.toNanos()) {
            current = CompletableFuture.runAsync(this::run, threads);
        }
        return current;
    }

    Duration untilDue() {
        return Duration.ofNanos(Math.max(0, due - nanos.getAsLong()));
    }

    private void run() {
        Duration pause = AFTER_FAILURE;
        try {
            pause = round.get();
        } catch (RuntimeException | OutOfMemoryError e) {
            LOG.warn("The pool's {} failed; will retry", name, e);
        }
        due = nanos.getAsLong() + pause.toNanos();
    }
}
