package io.holdfast.node.state;

import io.holdfast.replication.raft.RaftHostEventListener;
import io.holdfast.replication.state.ClusterState;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;

/**
 * Slows the polling loops of a node while it is idle. After a period without activity its loops sleep longer, and all wake on
 * the next activity. Anything that could create work counts: a log entry, a leader change, a request, and, continuously, any
 * abnormal cluster condition. Thread-safe.
 */
public final class IdleBackoff implements RaftHostEventListener {
    /** A node counts as idle after this long without activity. */
    public static final Duration SETTLES = Duration.ofSeconds(30);

    private final LongSupplier nanos;
    private final long maxPauseNanos;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition stirred = lock.newCondition();
    private volatile long stirredAt;

    /** Starts in the busy state. The clock must be monotonic. */
    public IdleBackoff(LongSupplier nanos, Timing timing) {
        this.maxPauseNanos = timing.of(Timing.Wait.MAX_LOOP_PAUSE).toNanos();
        this.nanos = nanos;
        this.stirredAt = nanos.getAsLong();
    }

    /** Ends the idle state and wakes all loops that sleep in it. Does not block. */
    public void stir() {
        lock.lock();
        try {
            stirredAt = nanos.getAsLong();
            stirred.signalAll();
        } finally {
            lock.unlock();
        }
    }

    public boolean isCalm() {
        return nanos.getAsLong() - stirredAt >= SETTLES.toNanos();
    }

    /** Pauses a loop between two rounds. An idle pause ends early on the next activity. */
    public void rest(Duration busy, Duration calm) throws InterruptedException {
        if (!isCalm()) {
            Thread.sleep(Duration.ofNanos(Math.min(busy.toNanos(), maxPauseNanos)));
            return;
        }
        lock.lockInterruptibly();
        try {
            long left = Math.min(calm.toNanos(), maxPauseNanos);
            while (left > 0 && isCalm()) {
                left = stirred.awaitNanos(left);
            }
        } finally {
            lock.unlock();
        }
    }

    @Override
    public void applied(UUID lineage, long term, long index, ClusterState state) {
        stir();
    }

    @Override
    public void leaderReady(UUID lineage, long term) {
        stir();
    }

    @Override
    public void notLeader(UUID lineage) {
        stir();
    }
}
