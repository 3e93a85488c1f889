package io.holdfast.web.http;

import io.holdfast.transport.tls.HandshakeCostLimiter;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.ssl.SslHandler;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the bytes that a server's unauthenticated peers hand to the JDK's TLS, where a parsed hello takes up to 35 times its size.
 * Once they total {@value #MAX_TOTAL_BYTES} bytes, any peer that sends more than a normal handshake is disconnected before parsing. Closing
 * older connections would not help, since their memory is freed only after pending input is read. Thread-safe.
 */
public final class HandshakeMemoryLimiter {
    private static final int NORMAL_HANDSHAKE_BYTES = 6 << 10;
    private static final int MAX_TOTAL_BYTES = 1 << 20;

    private final AtomicLong totalBytes = new AtomicLong();

    /** Installs a byte counter in front of the TLS handler, until the handshake succeeds. */
    public void install(ChannelPipeline pipeline) {
        SslHandler tls = pipeline.get(SslHandler.class);
        HandshakeCostLimiter.restrictKeyExchanges(tls.engine());
        ChannelHandler counter =
                newByteCounter(new HandshakeCostLimiter(HttpConnectionLimiter.connectionOf(pipeline.channel())));
        pipeline.addFirst(counter);
        tls.handshakeFuture().addListener(result -> {
            if (result.isSuccess()) {
                pipeline.remove(counter);
            }
        });
    }

    /** Returns a handler whose bytes count towards the total until it is removed. */
    private ChannelHandler newByteCounter(HandshakeCostLimiter handshake) {
        return new ChannelInboundHandlerAdapter() {
            private long connectionBytes;

            @Override
            public void channelRead(ChannelHandlerContext context, Object message) {
                ByteBuf read = (ByteBuf) message;
                connectionBytes += read.readableBytes();
                if ((totalBytes.addAndGet(read.readableBytes()) > MAX_TOTAL_BYTES
                                && connectionBytes > NORMAL_HANDSHAKE_BYTES)
                        || !handshake.meterRead(read.readableBytes(), () -> context.fireChannelRead(read))) {
                    read.release();
                    var _ = context.close();
                }
            }

            @Override
            public void handlerRemoved(ChannelHandlerContext context) {
                totalBytes.addAndGet(-connectionBytes);
            }
        };
    }
}
