package io.holdfast.transport.tls;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Estimates what gRPC still buffers of one stream from the bytes alone, since Netty and gRPC copy buffers freely. It keeps what it
 * has not taken from HTTP/2 yet, the message that it is taking, and the one before, which a call may not have parsed: a unary one
 * parses its request only when the stream ends. Not thread-safe.
 */
final class UnparsedByteTracker {
    /** Objects that a DATA frame takes until it is read, in bytes. */
    static final int EACH_BYTES = 512;

    /** Before each message: a flag, and its length. */
    private static final int PREFIX_BYTES = 5;

    /**
     * Places are bytes since the stream began.
     *
     * @param whole where the last message begins that is whole with this frame
     */
    private record Frame(long end, int cost, long whole) {}

    private final Deque<Frame> waiting = new ArrayDeque<>(2);
    private final Deque<Frame> taken = new ArrayDeque<>(2);
    private long received;
    private long whole;
    private long begins;
    private int prefixRead;

    /** Of the message that is coming: as much of its length as has come, then what it lacks. */
    private long length;

    private long bytes;

    /** In memory. */
    long bytes() {
        return bytes;
    }

    /** The content of a DATA frame has come. */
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

    /** gRPC has taken all but the last so many bytes. */
    void takenBut(int left) {
        while (!waiting.isEmpty() && waiting.getFirst().end <= received - left) {
            taken.add(waiting.removeFirst());
        }
        while (!taken.isEmpty() && taken.getFirst().end <= taken.getLast().whole) {
            bytes -= taken.removeFirst().cost;
        }
    }
}
