package io.holdfast.storage.service;

import com.google.common.math.LongMath;
import io.holdfast.chunk.ChunkStore;

/**
 * The free space of a disk in bytes, or of an index in entries, and the rule for sharing it: <b>in the last tenth, a client may take half
 * of what is free</b>. That is, it must leave more than it has taken of that tenth within {@value SlidingDailySum#DAYS} days. See ADR 35.
 */
public record FreeSpace(long free, long total) {
    /** Returns the free space of a store's index, or of its disk without the node's reserve. */
    public static FreeSpace of(ChunkStore.Usage usage, ClientBudget.Kind resource) {
        return resource == ClientBudget.Kind.STORED_BYTES
                ? new FreeSpace(usage.freeForClients(), usage.diskBytes())
                : ofIndex(usage.frames(), usage.freeFrames());
    }

    public static FreeSpace ofIndex(long frames, long freeFrames) {
        return new FreeSpace(freeFrames, LongMath.saturatedAdd(frames, freeFrames));
    }

    /** How much of an amount would come out of the last tenth. */
    public long inLastTenth(long amount) {
        return Math.clamp(total / 10 - (free - amount), 0, amount);
    }

    /** @param taken how much of the last tenth the client has recently used */
    boolean admits(long amount, long taken) {
        long left = free - amount;
        return left > Math.min(total / 10, taken + inLastTenth(amount));
    }
}
