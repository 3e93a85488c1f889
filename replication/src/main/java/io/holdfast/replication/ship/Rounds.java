package io.holdfast.replication.ship;

import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.LogPosition;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * What a {@link Shipper} sends next, and when. A client can time the line to the other site; if only new frames crossed it, a quiet line would
 * say that somebody has his guess. So filler crosses it in the place of what clients have sent and the store held, in the same round.
 *
 * <p>That would undo deduplication on the line, so filler has a secret allowance. What is beyond it is not sent; the shipper then rests,
 * until a piece or much else waits, and begins with a new allowance. An allowance has no memory: whatever a client has sent before, the
 * chance that it ends within his guess is the guess's size by {@link #MEAN_ALLOWANCE_BYTES}. See ADR 41. Of the shipper's thread alone.
 */
final class Rounds {
    static final long MEAN_ALLOWANCE_BYTES = 16 << 20;

    /** A rest takes this, and up to twice as long again. */
    static final Duration SHORTEST_REST = Duration.ofSeconds(5);

    /** A rest ends when so much is waiting, and a secret part more. */
    static final long RESTLESS_BYTES = 4 * MEAN_ALLOWANCE_BYTES;

    /** On average, how long a growing log is let grow before its end is offered, unless it has grown by so much. */
    private static final Duration GATHER = Duration.ofMillis(20);

    private static final long GATHER_BYTES = 2 << 20;

    /**
     * One offer to the peer.
     *
     * @param repeated {@link ChunkStore#repeatedBytes} at its end
     * @param full whether more frames would not have been taken
     */
    record Round(List<ChunkStore.Tailed> frames, long repeated, boolean full) {}

    private static final class Rest {
        long until;
        long bytesLeft;
        @Nullable LogPosition seen;
    }

    private final ChunkStore local;
    private final int batchFrames;
    private final LongSupplier clock;
    private final RandomGenerator secrets;
    private long dealtWith;
    private long allowance;
    private @Nullable Rest rest;

    /** @param clock in nanoseconds */
    Rounds(ChunkStore local, int batchFrames, LongSupplier clock, RandomGenerator secrets) {
        this.local = local;
        this.batchFrames = batchFrames;
        this.clock = clock;
        this.secrets = secrets;
        this.allowance = secret(MEAN_ALLOWANCE_BYTES);
    }

    private long secret(long mean) {
        return (long) (secrets.nextExponential() * mean);
    }

    /** The round that begins at a position. It takes a secret number of frames: only new ones count, and a client sees where a round ends. */
    Round from(LogPosition next) throws IOException {
        int most = batchFrames + secrets.nextInt(-batchFrames / 2, batchFrames / 2 + 1);
        List<ChunkStore.Tailed> frames = local.tail(next, most);
        LogPosition end = frames.isEmpty() ? next : frames.getLast().after();
        return new Round(frames, local.repeatedBytes(end), frames.size() == most);
    }

    /** Whether there is neither a frame nor filler in it. */
    boolean isEmpty(Round round) {
        return round.frames.isEmpty() && round.repeated <= dealtWith;
    }

    /** Whether there is anything to send from a position on. */
    boolean hasGrown(LogPosition next) {
        return local.durableEnd().compareTo(next) > 0 || local.repeatedBytes(next) > dealtWith;
    }

    /** A round costs both sites a call: a job's last frames and a full hand are worth one at once. */
    boolean isWorthIt(Round round) {
        List<ChunkStore.Tailed> frames = round.frames;
        long bytes = frames.stream().mapToLong(ChunkStore.Tailed::frameBytes).sum();
        return round.full
                || !frames.isEmpty() && frames.getLast().kind() == FrameKind.PIECE
                || bytes + Math.max(0, round.repeated - dealtWith) >= GATHER_BYTES;
    }

    /** How long to wait for more before a round that is not worth it. */
    Duration gathering() {
        return Duration.ofNanos(secrets.nextLong(2 * GATHER.toNanos()));
    }

    /** The bytes of filler to send now, in the place of all up to so many {@link ChunkStore#repeatedBytes}. */
    long filler(long repeated) {
        long owed = Math.max(0, repeated - dealtWith);
        dealtWith += owed;
        if (owed <= allowance) {
            allowance -= owed;
            return owed;
        }
        long last = allowance;
        allowance = secret(MEAN_ALLOWANCE_BYTES);
        long shortest = SHORTEST_REST.toNanos();
        Rest begun = new Rest();
        begun.until = clock.getAsLong() + shortest + secrets.nextLong(2 * shortest);
        begun.bytesLeft = RESTLESS_BYTES + secret(RESTLESS_BYTES);
        rest = begun;
        return last;
    }

    /** Whether no round is to begin yet. No backup that is complete waits for this. */
    boolean rests(LogPosition next) throws IOException {
        Rest current = rest;
        if (current != null && isOver(current, next)) {
            rest = null;
        }
        return rest != null;
    }

    private boolean isOver(Rest current, LogPosition next) throws IOException {
        while (current.until - clock.getAsLong() > 0) {
            List<ChunkStore.Tailed> more =
                    local.tail(current.seen == null ? next : current.seen, batchFrames);
            if (more.isEmpty()) {
                return false;
            }
            for (ChunkStore.Tailed frame : more) {
                current.seen = frame.after();
                current.bytesLeft -= frame.frameBytes();
                if (frame.kind() == FrameKind.PIECE || current.bytesLeft < 0) {
                    return true;
                }
            }
        }
        return true;
    }
}
