package io.holdfast.transport.tls;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Estimates how much of one stream gRPC still buffers, from byte counts alone, since Netty and gRPC copy buffers freely. gRPC
 * holds the data not yet consumed from HTTP/2, the current message, and the previous one, which may be unparsed: a unary call
 * parses its request only when the stream ends. Not thread-safe.
 */
final class UnparsedByteTracker {
    /** The heap overhead of a buffered DATA frame. */
    static final int FRAME_OVERHEAD_BYTES = 512;

    /** The gRPC message prefix: a compression flag and a length. */
    private static final int PREFIX_BYTES = 5;

    /**
     * A DATA frame. Offsets count from the start of the stream.
     *
     * @param lastCompleteStart the offset of the last message that is complete once this frame has arrived
     */
    private record Frame(long end, int cost, long lastCompleteStart) {}

    private final Deque<Frame> unconsumedFrames = new ArrayDeque<>(2);
    private final Deque<Frame> consumedFrames = new ArrayDeque<>(2);
    private long receivedBytes;
    private long lastCompleteStart;
    private long currentMessageStart;
    private int prefixRead;

    /** The current message's length while its prefix is being read, and then its remaining bytes. */
    private long length;

    private long bufferedBytes;

    long bufferedBytes() {
        return bufferedBytes;
    }

    /** Records the payload of a received DATA frame. */
    void add(ByteBuf content) {
        int size = content.readableBytes();
        for (int at = 0; at < size; ) {
            if (prefixRead < PREFIX_BYTES) {
                int next = content.getUnsignedByte(content.readerIndex() + at++);
                length = prefixRead++ == 0 ? 0 : length << Byte.SIZE | next;
            } else {
                int some = (int) Math.min(length, size - at);
                at += some;
                length -= some;
            }
            if (prefixRead == PREFIX_BYTES && length == 0) {
                prefixRead = 0;
                lastCompleteStart = currentMessageStart;
                currentMessageStart = receivedBytes + at;
            }
        }
        receivedBytes += size;
        unconsumedFrames.add(new Frame(receivedBytes, size + FRAME_OVERHEAD_BYTES, lastCompleteStart));
        bufferedBytes += size + FRAME_OVERHEAD_BYTES;
    }

    /** Records that gRPC has consumed all but the last {@code unconsumedBytes}. */
    void markConsumed(int unconsumedBytes) {
        while (!unconsumedFrames.isEmpty() && unconsumedFrames.getFirst().end <= receivedBytes - unconsumedBytes) {
            consumedFrames.add(unconsumedFrames.removeFirst());
        }
        while (!consumedFrames.isEmpty()
                && consumedFrames.getFirst().end <= consumedFrames.getLast().lastCompleteStart) {
            bufferedBytes -= consumedFrames.removeFirst().cost;
        }
    }
}
