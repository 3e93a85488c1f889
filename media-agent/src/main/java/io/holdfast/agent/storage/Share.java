package io.holdfast.agent.storage;

import com.google.common.math.LongMath;
import com.google.common.primitives.Longs;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.Payer;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * What one sender has sent to a store, and how much room it must leave to others for that. A day's bound alone would not do:
 * whoever may take half of the rest each day has all of it within a week. All that was sent counts, new or not. Thread-safe.
 */
public final class Share implements Payer {
    /** Frames that everybody may send within a day while there is any room. */
    static final long FEW_FRAMES = 1 << 16;

    /** For so long room is kept for the others: it takes nine days to delete a flood, and some to notice it. */
    static final int DAYS = 14;

    /** Steps of a walk that everybody's manifests of a day may take. */
    static final long FEW_STEPS = 1 << 20;

    private static final SecureRandom RANDOM = new SecureRandom();
    private static final int WEEK = DAYS / 2;
    private static final long DAY_NANOS = TimeUnit.DAYS.toNanos(1);
    private static final long MOST_MARGIN_BYTES = 2L << 30;
    private static final int BLOCK_BYTES = 4096;

    /** About what a pack and its indexes add to a frame. */
    private static final int RECORD_BYTES = 200;

    /** Bytes of today, and of each day before. */
    private final long[] days = new long[1 + DAYS];

    /** What the NODE frames of those days take of a disk from which the chunks between them have left. */
    private final long[] manifests = new long[1 + DAYS];

    private boolean afterChunk = true;

    /** Since this process began. */
    private long frames;

    private long bytes;
    private long day;
    private long dayFrames;
    private long daySteps;

    /** Today's bound, or 0. Taken once and a secret bit lower: the store's counts move with each frame that is new. */
    private long mostSteps;

    private long othersDay;

    /** What counts of a frame. Without its children's ids: those of one request would take twice its size in the heap. */
    record Counted(FrameKind kind, int bytes, int children) {
        static Counted of(Frame.Header frame) {
            return new Counted(frame.kind(), frame.totalBytes(), frame.children().size());
        }
    }

    /** Of a sender that has sent nothing. Times are nanoseconds of any one clock. */
    public Share(long now) {
        this.day = now;
    }

    /** Of one that an earlier process has {@link #saved}, by the same clock. */
    Share(long now, long[] saved) {
        this(Math.min(now, saved[0]));
        System.arraycopy(saved, 1, days, 0, days.length);
        if (saved.length > 1 + days.length) { // an older program has not counted them
            System.arraycopy(saved, 1 + days.length, manifests, 0, manifests.length);
        }
        int counts = 1 + days.length + manifests.length;
        daySteps = saved.length > counts ? saved[counts] : 0;
        bytes = sum(0, days.length);
        at(now);
    }

    /** When today began, the bytes of each day, those of its manifests, and today's steps. */
    synchronized long[] saved() {
        return Longs.concat(new long[] {day}, days, manifests, new long[] {daySteps});
    }

    /** Begins another day, when one has passed. */
    public synchronized void at(long now) {
        long passed = (now - day) / DAY_NANOS;
        if (passed > 0) {
            int gone = (int) Math.min(passed, days.length);
            for (long[] counts : List.of(days, manifests)) {
                System.arraycopy(counts, 0, counts, gone, counts.length - gone);
                Arrays.fill(counts, 0, gone, 0);
            }
            day += passed * DAY_NANOS;
            dayFrames = 0;
            daySteps = 0;
            mostSteps = 0;
        }
    }

    /** Says how many bytes all other clients together send on a usual day. */
    public synchronized void beside(long usualDayOfOthers) {
        othersDay = usualDayOfOthers;
    }

    @Override
    public synchronized void sent(int more, long moreBytes) {
        frames += more;
        bytes += moreBytes;
        dayFrames += more;
        days[0] += moreBytes;
    }

    /**
     * Counts a frame for the manifests. A node between chunks keeps a whole block of the disk.
     *
     * @return false for a node with which they would take more than {@code most} bytes; it is not counted
     */
    synchronized boolean fitsManifests(FrameKind kind, int frameBytes, long most) {
        if (kind == FrameKind.NODE) {
            int takes = kind.room(frameBytes) + (afterChunk ? BLOCK_BYTES : RECORD_BYTES);
            if (Arrays.stream(manifests).sum() + takes > most) {
                return false;
            }
            manifests[0] += takes;
        }
        afterChunk = kind != FrameKind.NODE;
        return true;
    }

    /**
     * Counts what a frame costs each proof, mark and recovery from now on, in steps as long as a look into the index. A node may name the same few chunks as
     * thousands of others do, so the room that it takes does not bound that.
     *
     * @return false for a node with which today's steps would be more than the store's index has places; it is not counted
     */
    synchronized boolean fitsWalks(Counted frame, ChunkStore.Usage usage) {
        int steps = frame.kind() == FrameKind.NODE ? 8 + frame.children() + frame.bytes() / 512 : 0;
        if (mostSteps == 0) {
            long places = LongMath.saturatedAdd(usage.frames(), usage.freeFrames());
            mostSteps = Math.max(FEW_STEPS, places - (long) (RANDOM.nextDouble() * places / 100));
        }
        boolean fits = steps == 0 || daySteps + steps <= mostSteps;
        daySteps += fits ? steps : 0;
        return fits;
    }

    /** Bytes of the newest days, today among them. */
    synchronized long within(int newest) {
        return sum(0, newest);
    }

    /** Bytes of a day in the quieter of the last two weeks: neither a first backup nor a flood is usual. */
    synchronized long usualDay() {
        return Math.min(sum(1, 1 + WEEK), sum(1 + WEEK, 1 + DAYS)) / WEEK;
    }

    private long sum(int from, int to) {
        long sum = 0;
        for (int i = from; i < to; i++) {
            sum += days[i];
        }
        return sum;
    }

    /**
     * The room in which clients that send so much a day go on for {@link #DAYS}, above what they must leave themselves; but no more
     * than a quarter of the disk.
     */
    public static long keptFor(long usualDay, long disk) {
        return keptFor(usualDay, disk, Duration.ZERO);
    }

    /** What is sent under a lock can be deleted that much later; then up to half of the disk. */
    private static long keptFor(long usualDay, long disk, Duration lock) {
        if (usualDay <= 0) {
            return 0;
        }
        long weeks = Math.min(DAYS * Math.min(usualDay, disk) + disk / 20, disk / 4);
        return weeks
                + Math.min(LongMath.saturatedMultiply(lock.toDays(), usualDay), disk / 2 - weeks);
    }

    /**
     * The most of these. As many bytes as it has sent within a day, but no more than a tenth of the disk, so that a large backup is
     * refused only where little is free. As many as it has sent at all, but no more than a fiftieth. And on a day on which it sends
     * more than all others usually do: all that it has sent beyond that on any day, but no more than is {@link #keptFor} them.
     */
    public long leavesBytes(long disk) {
        return leavesBytes(disk, Duration.ZERO);
    }

    private synchronized long leavesBytes(long disk, Duration lock) {
        return Math.max(
                Math.min(unusual(), keptFor(othersDay, disk, lock)),
                Math.max(Math.min(days[0], disk / 10), Math.min(bytes, disk / 50)));
    }

    private synchronized long unusual() {
        return days[0] > othersDay
                ? Arrays.stream(days).map(sent -> Math.max(0, sent - othersDay)).sum()
                : 0;
    }

    /**
     * Free bytes that a client must leave whose flood nobody could delete, and nobody has bounded: all that it has sent beyond the others' usual
     * days. So it gets half of what was free, also in a store that knows nothing usual yet.
     */
    long leavesUnbounded(ChunkStore.Usage usage, double margin) {
        return Math.min(unusual(), usage.diskBytes() / 2) + marginBytes(usage, margin);
    }

    private static long marginBytes(ChunkStore.Usage usage, double margin) {
        return (long) (margin * Math.min(usage.diskBytes() / 100, MOST_MARGIN_BYTES));
    }

    /** Free bytes that a client must leave on a disk with a backup under this lock, and a margin of 0 to 1 hundredth more. */
    long leavesBytes(ChunkStore.Usage usage, Duration lock, double margin) {
        return Math.max(usage.reservedBytes(), leavesBytes(usage.diskBytes(), lock))
                + marginBytes(usage, margin);
    }

    /** Chunks that it must leave room for in a store's index. */
    long leavesFrames(ChunkStore.Usage usage, double margin) {
        long all = usage.frames() + usage.freeFrames();
        return leavesFrames(all) + (long) (margin * all / 100);
    }

    /** Whether a store has room for this client that no job of it without a lock would be refused, whatever its margin. */
    @Override
    public boolean hasRoom(ChunkStore.Usage usage) {
        return usage.freeBytes() > leavesBytes(usage, Duration.ZERO, 1)
                && usage.freeFrames() > leavesFrames(usage, 1);
    }

    /** Free bytes beyond those that a client must leave who has sent very much. */
    static long spareBytes(ChunkStore.Usage usage) {
        return Math.max(0, usage.freeBytes() - heaviest().leavesBytes(usage, Duration.ZERO, 1));
    }

    /** The same of the index. */
    static long spareFrames(ChunkStore.Usage usage) {
        return Math.max(0, usage.freeFrames() - heaviest().leavesFrames(usage, 1));
    }

    private static Share heaviest() {
        Share share = new Share(0);
        share.frames = Long.MAX_VALUE;
        share.dayFrames = Long.MAX_VALUE;
        share.days[0] = Long.MAX_VALUE;
        return share;
    }

    /** As many as it has sent at all, but no more than a quarter; few are welcome every day. */
    public synchronized long leavesFrames(long all) {
        return dayFrames <= FEW_FRAMES ? 0 : Math.min(frames, all / 4);
    }
}
