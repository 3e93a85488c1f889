package io.holdfast.agent.tls;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import io.grpc.netty.shaded.io.netty.buffer.PooledByteBufAllocator;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;

/**
 * Buffers of which an agent says how large they are, and how long they stay. Netty's pool has room for each size and thread apart,
 * and frees it when the last buffer in it has gone: who keeps one in 32 holds forty times what he is counted for. These take little
 * more than their size, in whatever order they go. Thread-safe.
 */
final class Lasting {
    /** The longest frame, as most of a backup's are. */
    private static final int FULL_BYTES = 16 << 10;

    private static final int NEARLY_FULL_BYTES = 12 << 10;

    /** Up to here, the objects of a buffer outside the heap would take about as much of it. */
    private static final int HEAP_BYTES = 512;

    private static final int PAGE_BYTES = 8 << 10;

    /** Grows by 2^6 pages. */
    private static final int ORDER = 6;

    private static final int CACHED_FOR_THREAD = 64;

    /** One arena and one size, so each hole is filled before it grows. */
    private static final ByteBufAllocator FULL =
            new PooledByteBufAllocator(true, 0, 1, PAGE_BYTES, ORDER, CACHED_FOR_THREAD, 0, false);

    private Lasting() {}

    /** An empty one for exactly so many bytes. */
    static ByteBuf buffer(int bytes) {
        if (bytes > NEARLY_FULL_BYTES && bytes <= FULL_BYTES) {
            return FULL.directBuffer(FULL_BYTES, FULL_BYTES).slice(0, bytes).clear();
        }
        return bytes <= HEAP_BYTES
                ? Unpooled.buffer(bytes, bytes)
                : Unpooled.directBuffer(bytes, bytes);
    }
}
