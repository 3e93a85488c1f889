package io.holdfast.storage.client;

import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** A bounded pool of byte arrays of at least 1 MiB. Thread-safe; never blocks. */
public final class BufferPool {
    static final byte[] EMPTY = new byte[0];
    private static final int MIN_BUFFER_BYTES = 1 << 20;

    /** Smaller requests get a plain array, because a refused request never returns its buffer. */
    private static final int MIN_POOLED_REQUEST_BYTES = MIN_BUFFER_BYTES / 4;

    /** Bounds the total, because agents control the size of each buffer. */
    private static final long MAX_IDLE_BYTES = 64 << 20;

    private final AtomicLong idleBytes = new AtomicLong();
    private final ArrayBlockingQueue<byte[]> idleBuffers;

    public BufferPool(int maxBuffers) {
        this.idleBuffers = new ArrayBlockingQueue<>(maxBuffers);
    }

    /** Returns an array of at least {@code length} bytes with arbitrary content. */
    byte[] acquire(int length) {
        if (length < MIN_POOLED_REQUEST_BYTES) {
            return new byte[length];
        }
        byte[] buffer = pollIdle();
        if (buffer != null && buffer.length >= length) {
            return buffer;
        }
        return new byte[Math.max(MIN_BUFFER_BYTES, length + (length >> 3))];
    }

    private byte @Nullable [] pollIdle() {
        byte[] buffer = idleBuffers.poll();
        idleBytes.addAndGet(buffer == null ? 0 : -buffer.length);
        return buffer;
    }

    /** Drops the idle buffers. */
    public void clear() {
        for (int left = idleBuffers.size(); left > 0; left--) {
            var _ = pollIdle();
        }
    }

    public long idleBytes() {
        return idleBytes.get();
    }

    /** The caller must not use the buffer afterwards. */
    void release(byte[] buffer) {
        if (buffer.length >= MIN_BUFFER_BYTES
                && (idleBytes.addAndGet(buffer.length) > MAX_IDLE_BYTES || !idleBuffers.offer(buffer))) {
            idleBytes.addAndGet(-buffer.length); // the pool is full
        }
    }
}
