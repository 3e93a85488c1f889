package io.holdfast.transport.tls;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;

/**
 * Unpooled buffers, for data whose size and lifetime an agent controls. Netty's pool allocates per size and thread, and frees a
 * block only with its last buffer, so retaining one buffer in 32 holds forty times the accounted memory. Unpooled allocation costs
 * little compared with TLS.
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
