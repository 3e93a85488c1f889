package io.holdfast.storage.client;

import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** A bounded pool of byte arrays of at least 1 MiB. Thread-safe; never blocks. */
public final class BufferPool {
    static final byte[] EMPTY = new byte[0];
    private static final int SMALLEST = 1 << 20;

    /** Smaller requests get a plain array, because a refused request never returns its buffer. */
    private static final int WORTH_BYTES = SMALLEST / 4;

    /** Bounds the total, because agents control the size of each buffer. */
    private static final long MOST_BYTES = 64 << 20;

    private final AtomicLong kept = new AtomicLong();
    private final ArrayBlockingQueue<byte[]> free;

    public BufferPool(int buffers) {
        this.free = new ArrayBlockingQueue<>(buffers);
    }

    /** Returns an array of at least {@code length} bytes with arbitrary content. */
    byte[] take(int length) {
        if (length < WORTH_BYTES) {
            return new byte[length];
        }
        byte[] buffer = next();
        if (buffer != null && buffer.length >= length) {
            return buffer;
        }
        return new byte[Math.max(SMALLEST, length + (length >> 3))];
    }

    private byte @Nullable [] next() {
        byte[] buffer = free.poll();
        kept.addAndGet(buffer == null ? 0 : -buffer.length);
        return buffer;
    }

    /** Drops the idle buffers. */
    public void clear() {
        for (int left = free.size(); left > 0; left--) {
            var _ = next();
        }
    }

    public long bytes() {
        return kept.get();
    }

    /** The caller must not use the buffer afterwards. */
    void give(byte[] buffer) {
        if (buffer.length >= SMALLEST
                && (kept.addAndGet(buffer.length) > MOST_BYTES || !free.offer(buffer))) {
            kept.addAndGet(-buffer.length); // the pool is full
        }
    }
}
