package io.holdfast.transport.tls;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.ChannelPipeline;
import io.grpc.netty.shaded.io.netty.handler.ssl.OpenSsl;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import java.util.function.Function;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Meters a connection's handshake, and calls back at its end before anything else of the peer is read. Install it first in the
 * pipeline before bytes arrive; the TLS handler may come later.
 */
final class HandshakeMeteringHandler extends ChannelInboundHandlerAdapter {
    private final Function<SSLSession, @Nullable ChannelHandler> onHandshake;
    private final HandshakeCostLimiter costLimiter;
    private boolean begun;
    private boolean finished;

    /** @param onHandshake called after the handshake; returns a handler to install after TLS, or null */
    HandshakeMeteringHandler(
            HandshakeCostLimiter costLimiter, Function<SSLSession, @Nullable ChannelHandler> onHandshake) {
        this.costLimiter = costLimiter;
        this.onHandshake = onHandshake;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object bytes) {
        if (!begun) {
            begun = true;
            begin(context);
        }
        int more = ((ByteBuf) bytes).readableBytes();
        if (!costLimiter.meterRead(more, () -> context.fireChannelRead(bytes))) {
            ((ByteBuf) bytes).release();
            // A rejected peer is disconnected by a timer instead, so that it can read the reason.
            if (!finished) {
                var _ = context.close();
            }
        }
    }

    private void begin(ChannelHandlerContext context) {
        ChannelPipeline pipeline = context.pipeline();
        SslHandler tls = pipeline.get(SslHandler.class);
        if (!tls.engine().getUseClientMode() && !OpenSsl.isAvailable()) {
            HandshakeCostLimiter.restrictKeyExchanges(tls.engine());
        }
        var _ = tls.handshakeFuture().addListener(done -> {
            if (done.isSuccess()) {
                finished = true;
                ChannelHandler next = onHandshake.apply(tls.engine().getSession());
                if (costLimiter.isDone()) {
                    pipeline.remove(this);
                }
                if (next != null) {
                    pipeline.addAfter(pipeline.context(SslHandler.class).name(), null, next);
                }
            }
        });
    }
}
