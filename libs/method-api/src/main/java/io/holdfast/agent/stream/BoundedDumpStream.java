package io.holdfast.agent.stream;

import io.holdfast.agent.piece.JobFailed;
import java.io.IOException;
import java.io.InputStream;
import java.util.function.IntSupplier;
import java.util.function.LongUnaryOperator;

/**
 * Limits a dump so that its backup fails before exhausting the heap: a small database can print terabytes, and the agent tracks
 * every chunk of a stream until it ends. Closing has no effect. Not thread-safe.
 */
final class BoundedDumpStream extends InputStream {
    /** Fewer chunks take too little to be blamed for a full heap. */
    static final int FEW_CHUNKS = 50_000;

    static final int BYTES_A_LOOK = 64 << 20;

    /** What a chunk takes once more when the stream's entry is written. */
    private static final long BYTES_AT_END = 40;

    private final InputStream in;
    private final IntSupplier chunks;
    private final LongUnaryOperator spare;
    private long bytes;
    private boolean ended;

    /**
     * @param chunks how many the stream has so far
     * @param spare as {@link io.holdfast.agent.piece.HeapGuard#spare}
     */
    BoundedDumpStream(InputStream in, IntSupplier chunks, LongUnaryOperator spare) {
        this.in = in;
        this.chunks = chunks;
        this.spare = spare;
    }

    @Override
    public int read() throws IOException {
        int one = in.read();
        count(one < 0 ? 0 : 1);
        return one;
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
        int some = in.read(into, offset, length);
        count(Math.max(0, some));
        return some;
    }

    /** Whether it has failed for that. */
    boolean wasEnded() {
        return ended;
    }

    private void count(int more) throws JobFailed {
        long looks = bytes / BYTES_A_LOOK;
        bytes += more;
        if (bytes / BYTES_A_LOOK > looks && chunks.getAsInt() > FEW_CHUNKS) {
            long needed = BYTES_AT_END * chunks.getAsInt();
            if (spare.applyAsLong(needed) < needed) {
                ended = true;
                throw new JobFailed(
                        "Its dump was stopped at %d MB: the agent has no memory for more chunks. If it is meant to be so large, give the agent more (-Xmx)"
                                .formatted(bytes / 1_000_000));
            }
        }
    }
}
