package io.holdfast.agent.tls;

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
 * Waits at the head of a connection for the end of its {@link Handshake}, before anything else of the peer is read. Put it there
 * before bytes arrive; the handler of TLS may come later.
 */
final class AfterHandshake extends ChannelInboundHandlerAdapter {
    private final Function<SSLSession, @Nullable ChannelHandler> shaken;
    private final Handshake handshake;
    private boolean begun;

    /** @param shaken answers what is to stand behind TLS from now on, or null */
    AfterHandshake(Handshake handshake, Function<SSLSession, @Nullable ChannelHandler> shaken) {
        this.handshake = handshake;
        this.shaken = shaken;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object bytes) {
        if (!begun) {
            begun = true;
            begin(context);
        }
        int more = ((ByteBuf) bytes).readableBytes();
        if (!handshake.read(more, () -> context.fireChannelRead(bytes))) {
            ((ByteBuf) bytes).release();
            var _ = context.close();
        }
    }

    private void begin(ChannelHandlerContext context) {
        ChannelPipeline pipeline = context.pipeline();
        SslHandler tls = pipeline.get(SslHandler.class);
        if (!tls.engine().getUseClientMode() && !OpenSsl.isAvailable()) {
            Handshake.keepCheap(tls.engine());
        }
        var _ =
                tls.handshakeFuture()
                        .addListener(done -> {
                            if (done.isSuccess()) {
                                pipeline.remove(this);
                                ChannelHandler next = shaken.apply(tls.engine().getSession());
                                if (next != null) {
                                    pipeline.addAfter(
                                            pipeline.context(SslHandler.class).name(), null, next);
                                }
                            }
                        });
    }
}
