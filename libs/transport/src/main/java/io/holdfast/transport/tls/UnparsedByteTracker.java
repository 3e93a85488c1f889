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
    static final int EACH_BYTES = 512;

    /** The gRPC message prefix: a compression flag and a length. */
    private static final int PREFIX_BYTES = 5;

    /**
     * A DATA frame. Offsets count from the start of the stream.
     *
     * @param lastCompleteStart the offset of the last message that is complete once this frame has arrived
     */
    private record Frame(long end, int cost, long whole) {}

    private final Deque<Frame> waiting = new ArrayDeque<>(2);
    private final Deque<Frame> taken = new ArrayDeque<>(2);
    private long received;
    private long whole;
    private long begins;
    private int prefixRead;

    /** The current message's length while its prefix is being read, and then its remaining bytes. */
    private long length;

    private long bytes;

    long bytes() {
        return bytes;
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
                whole = begins;
                begins = received + at;
            }
        }
        received += size;
        waiting.add(new Frame(received, size + EACH_BYTES, whole));
        bytes += size + EACH_BYTES;
    }

    /** Records that gRPC has consumed all but the last {@code unconsumedBytes}. */
    void takenBut(int left) {
        while (!waiting.isEmpty() && waiting.getFirst().end <= received - left) {
            taken.add(waiting.removeFirst());
        }
        while (!taken.isEmpty() && taken.getFirst().end <= taken.getLast().whole) {
            bytes -= taken.removeFirst().cost;
        }
    }
}
