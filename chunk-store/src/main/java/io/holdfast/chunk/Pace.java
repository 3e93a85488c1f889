package io.holdfast.chunk;

import java.security.SecureRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * A clock and a way to wait, for an answer whose time is not to tell what a store holds.
 *
 * @param clock in nanoseconds
 * @param waitUntil returns when the clock has come to a time
 */
public record Pace(LongSupplier clock, LongConsumer waitUntil) {
    private static final SecureRandom RANDOM = new SecureRandom();

    /** What a look for an id is made to take: longer than one into a table of the index that is in memory. */
    public static final long ID_NANOS = TimeUnit.MICROSECONDS.toNanos(4);

    /** What each further table adds: three times what a look into it takes. */
    static final long TABLE_NANOS = 1_500;

    /** For a client's looks. Waits up to as long again, by chance: a busy machine stretches a look, and not the wait for it. */
    public static final Pace HIDDEN = new Pace(System::nanoTime, Pace::parkBeyond);

    /** For a node or a storage, which may know what the store holds. */
    public static final Pace AT_ONCE = new Pace(() -> 0, _ -> {});

    private static void parkBeyond(long due) {
        double part = (RANDOM.nextDouble() + RANDOM.nextDouble()) / 2;
        parkUntil(due + (long) (part * Math.max(0, due - System.nanoTime())));
    }

    /** Returns when {@link System#nanoTime} has come to a time, or the thread is interrupted. */
    public static void parkUntil(long due) {
        while (due - System.nanoTime() > 0 && !Thread.currentThread().isInterrupted()) {
            LockSupport.parkNanos(due - System.nanoTime());
        }
    }
}
