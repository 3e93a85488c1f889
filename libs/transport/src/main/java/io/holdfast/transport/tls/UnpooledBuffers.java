package io.holdfast.transport.tls;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;

/**
 * Unpooled buffers, for data whose size and lifetime an agent controls. Netty's pool has room for each size and thread apart,
 * and frees it when the last buffer in it has gone: who keeps one in 32 holds forty times what he is counted for. These are of no
 * pool, which costs little beside what TLS does to the same bytes.
 */
final class UnpooledBuffers {
    /** Up to here, the objects of a buffer outside the heap would take about as much of it. */
    private static final int HEAP_BYTES = 512;

    private UnpooledBuffers() {}

    /** An empty one for exactly so many bytes. */
    static ByteBuf buffer(int bytes) {
        return bytes <= HEAP_BYTES
                ? Unpooled.buffer(bytes, bytes)
                : Unpooled.directBuffer(bytes, bytes);
    }
}
