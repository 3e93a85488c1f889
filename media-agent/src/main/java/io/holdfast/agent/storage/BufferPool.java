package io.holdfast.agent.storage;

import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.atomic.AtomicLong;

/** A bounded pool of byte arrays of at least 1 MiB. Thread-safe; never blocks. */
final class BufferPool {
    static final byte[] EMPTY = new byte[0];
    private static final int SMALLEST = 1 << 20;

    /** Kept in all: how large a buffer is, an agent decides. */
    private static final long MOST_BYTES = 64 << 20;

    private final AtomicLong kept = new AtomicLong();
    private final ArrayBlockingQueue<byte[]> free;

    BufferPool(int buffers) {
        this.free = new ArrayBlockingQueue<>(buffers);
    }

    /** An array of at least {@code length} bytes, with anything in it. */
    byte[] take(int length) {
        byte[] buffer = free.poll();
        kept.addAndGet(buffer == null ? 0 : -buffer.length);
        if (buffer != null && buffer.length >= length) {
            return buffer;
        }
        return new byte[Math.max(SMALLEST, length + (length >> 3))];
    }

    /** Takes it back; the giver must not use it any more. */
    void give(byte[] buffer) {
        if (buffer.length >= SMALLEST
                && (kept.addAndGet(buffer.length) > MOST_BYTES || !free.offer(buffer))) {
            kept.addAndGet(-buffer.length); // enough of them
        }
    }
}
