package io.holdfast.agent.storage;

import java.io.IOException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * One sender's part of a storage's disk, in all its streams. A sync is for everybody, and takes as long as all that was written before it.
 * So a sender may have only so many bytes in it. And while others restore, it leaves the disk alone for as long as its syncs took.
 *
 * <p>Both go by what the sender sees itself: the length of its frames, new or not, and when they are acknowledged. Thread-safe.
 */
final class Writes {
    /** A fast disk is acknowledged within this, and then nobody rests. */
    private static final long FAST_NANOS = 2 * AnswerTimes.PAUSE_NANOS;

    /** Below an agent's patience. */
    private static final long LONGEST_REST_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final int mostBytes;
    private final Semaphore room;
    private final LongSupplier clock;
    private final LongConsumer rest;
    private final BooleanSupplier othersRestore;
    private int syncs;
    private long busySince;
    private long restUntil;

    /**
     * @param mostBytes written and not yet acknowledged
     * @param rest returns after so many nanoseconds
     */
    Writes(int mostBytes, LongSupplier clock, LongConsumer rest, BooleanSupplier othersRestore) {
        this.mostBytes = mostBytes;
        this.room = new Semaphore(mostBytes, true);
        this.clock = clock;
        this.rest = rest;
        this.othersRestore = othersRestore;
        this.restUntil = clock.getAsLong();
    }

    /** Waits until so many bytes may be written; more than the bound wait until they are alone. @return what to {@link #give} back */
    int take(long bytes) {
        int taken = (int) Math.min(bytes, mostBytes);
        room.acquireUninterruptibly(taken);
        return taken;
    }

    /** Says that what was taken is synced. */
    void give(int taken) {
        room.release(taken);
    }

    /** Runs a sync, with the wait for its acknowledgement, after the rest that is due. Syncs that overlap count as one. */
    void sync(AnswerTimes.Work sync) throws IOException {
        for (long due = restDue(); due > 0 && othersRestore.getAsBoolean(); due = restDue()) {
            rest.accept(Math.min(due, FAST_NANOS));
        }
        begin();
        try {
            sync.run();
        } finally {
            end();
        }
    }

    private synchronized long restDue() {
        return restUntil - clock.getAsLong();
    }

    private synchronized void begin() {
        busySince = syncs++ == 0 ? clock.getAsLong() : busySince;
    }

    private synchronized void end() {
        long now = clock.getAsLong();
        syncs--;
        restUntil = now + Math.min(now - busySince - FAST_NANOS, LONGEST_REST_NANOS);
    }
}
