package io.holdfast.transport.tls;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;

/**
 * Unpooled buffers, for data whose size and lifetime an agent controls. Netty's pool allocates per size and thread, and frees a
 * block only with its last buffer, so retaining one buffer in 32 holds forty times the accounted memory. Unpooled allocation costs
 * little compared with TLS.
 */
final class UnpooledBuffers {
    /** Up to this size, a direct buffer's own objects would use about as much heap as the data. */
    private static final int MAX_HEAP_BUFFER_BYTES = 512;

    private UnpooledBuffers() {}

    /** Returns an empty buffer with exactly this capacity. */
    static ByteBuf buffer(int bytes) {
        return bytes <= MAX_HEAP_BUFFER_BYTES ? Unpooled.buffer(bytes, bytes) : Unpooled.directBuffer(bytes, bytes);
    }
}
