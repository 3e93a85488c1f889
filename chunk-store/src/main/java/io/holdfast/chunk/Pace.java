package io.holdfast.chunk;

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
    /** What a look for an id is made to take: longer than one into an index that is in memory. */
    public static final long ID_NANOS = TimeUnit.MICROSECONDS.toNanos(4);

    /** For a client. */
    public static final Pace HIDDEN = new Pace(System::nanoTime, Pace::parkUntil);

    /** For a node or a storage, which may know what the store holds. */
    public static final Pace AT_ONCE = new Pace(() -> 0, _ -> {});

    private static void parkUntil(long due) {
        while (due - System.nanoTime() > 0 && !Thread.currentThread().isInterrupted()) {
            LockSupport.parkNanos(due - System.nanoTime());
        }
    }
}
