package io.holdfast.agent.storage;

import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.Payer;
import java.util.concurrent.TimeUnit;

/**
 * What one sender has sent to a store, and how much room it must leave to others for that. A day's bound alone would not do:
 * whoever may take half of the rest each day has all of it within a week. Thread-safe.
 */
public final class Share implements Payer {
    /** Frames that everybody may send within a day while there is any room. */
    static final long FEW_FRAMES = 1 << 16;

    private static final long DAY_NANOS = TimeUnit.DAYS.toNanos(1);

    private static final long MOST_MARGIN_BYTES = 2L << 30;

    /** Since this process began. */
    private long frames;

    private long bytes;
    private long day;
    private long dayFrames;
    private long dayBytes;

    /** Of a sender that has sent nothing. Times are those of {@link System#nanoTime}. */
    public Share(long now) {
        this.day = now;
    }

    /** Begins another day, when one has passed. */
    public synchronized void at(long now) {
        if (now - day >= DAY_NANOS) {
            day = now;
            dayFrames = 0;
            dayBytes = 0;
        }
    }

    @Override
    public synchronized void sent(int more, long moreBytes) {
        frames += more;
        bytes += moreBytes;
        dayFrames += more;
        dayBytes += moreBytes;
    }

    /**
     * As many bytes as it has sent within a day, but no more than a tenth of the disk, so that a large backup is
     * refused only where little is free; and as many as it has sent at all, but no more than a fiftieth.
     */
    public synchronized long leavesBytes(long disk) {
        return Math.max(Math.min(dayBytes, disk / 10), Math.min(bytes, disk / 50));
    }

    /** Free bytes that a client must leave on a disk, with a margin of 0 to 1 hundredth more. */
    long leavesBytes(ChunkStore.Usage usage, double margin) {
        return Math.max(usage.reservedBytes(), leavesBytes(usage.diskBytes()))
                + (long) (margin * Math.min(usage.diskBytes() / 100, MOST_MARGIN_BYTES));
    }

    /** Chunks that it must leave room for in a store's index. */
    long leavesFrames(ChunkStore.Usage usage, double margin) {
        long all = usage.frames() + usage.freeFrames();
        return leavesFrames(all) + (long) (margin * all / 100);
    }

    /** Whether a store has room for this client that no job of it would be refused, whatever its margin. */
    @Override
    public boolean hasRoom(ChunkStore.Usage usage) {
        return usage.freeBytes() > leavesBytes(usage, 1)
                && usage.freeFrames() > leavesFrames(usage, 1);
    }

    /** Free bytes beyond those that a client must leave who has sent very much. */
    static long spareBytes(ChunkStore.Usage usage) {
        return Math.max(0, usage.freeBytes() - heaviest().leavesBytes(usage, 1));
    }

    /** The same of the index. */
    static long spareFrames(ChunkStore.Usage usage) {
        return Math.max(0, usage.freeFrames() - heaviest().leavesFrames(usage, 1));
    }

    private static Share heaviest() {
        Share share = new Share(0);
        share.frames = Long.MAX_VALUE;
        share.dayFrames = Long.MAX_VALUE;
        share.dayBytes = Long.MAX_VALUE;
        return share;
    }

    /** As many as it has sent at all, but no more than a quarter; few are welcome every day. */
    synchronized long leavesFrames(long all) {
        return dayFrames <= FEW_FRAMES ? 0 : Math.min(frames, all / 4);
    }
}
