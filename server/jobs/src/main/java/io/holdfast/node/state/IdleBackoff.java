package io.holdfast.node.state;

import io.holdfast.replication.raft.RaftHostEventListener;
import io.holdfast.replication.state.ClusterState;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Slows the polling loops of a node while it is idle. After a period without activity its loops sleep longer, and all wake on
 * the next activity. Anything that could create work counts: a log entry, a leader change, a request, and, continuously, any
 * abnormal cluster condition. Thread-safe.
 */
public final class IdleBackoff implements RaftHostEventListener {
    /** A node counts as idle after this long without activity. */
    public static final Duration IDLE_TIMEOUT = Duration.ofSeconds(30);

    private final LongSupplier nanoClock;
    private final long maxPauseNanos;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition activity = lock.newCondition();
    private volatile long lastActivityNanos;

    /** Starts in the busy state. The clock must be monotonic. */
    public IdleBackoff(LongSupplier nanoClock, Timing timing) {
        this.maxPauseNanos = timing.durationOf(Timing.Wait.MAX_LOOP_PAUSE).toNanos();
        this.nanoClock = nanoClock;
        this.lastActivityNanos = nanoClock.getAsLong();
    }

    /** Ends the idle state and wakes all loops that sleep in it. Does not block. */
    public void recordActivity() {
        lock.lock();
        try {
            lastActivityNanos = nanoClock.getAsLong();
            activity.signalAll();
        } finally {
            lock.unlock();
        }
    }

    public boolean isIdle() {
        return nanoClock.getAsLong() - lastActivityNanos >= IDLE_TIMEOUT.toNanos();
    }

    /** Pauses a loop between two rounds. An idle pause ends early on the next activity. */
    public void sleep(Duration busyPause, Duration idlePause) throws InterruptedException {
        if (!isIdle()) {
            Thread.sleep(Duration.ofNanos(Math.min(busyPause.toNanos(), maxPauseNanos)));
            return;
        }
        lock.lockInterruptibly();
        try {
            long left = Math.min(idlePause.toNanos(), maxPauseNanos);
            while (left > 0 && isIdle()) {
                left = activity.awaitNanos(left);
            }
        } finally {
            lock.unlock();
        }
    }

    @Override
    public void applied(UUID lineage, long term, long index, ClusterState state) {
        recordActivity();
    }

    @Override
    public void leaderReady(UUID lineage, long term) {
        recordActivity();
    }

    @Override
    public void notLeader(UUID lineage) {
        recordActivity();
    }

    /** Runs a task in rounds, until it is stopped or the thread is interrupted. A failed round is retried after the busy interval. */
    public void repeat(
            Duration busy,
            Duration idle,
            BooleanSupplier stopped,
            Runnable task,
            Consumer<RuntimeException> onFailure) {
        try {
            while (!stopped.getAsBoolean()) {
                try {
                    task.run();
                    sleep(busy, idle);
                } catch (RuntimeException e) {
                    onFailure.accept(e);
                    Thread.sleep(busy);
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
