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
    /**
     * All that a dialled agent may say until then: twice what it needs. It names the issuers that it trusts, and parsing
     * one name can take memory by the square of its length.
     */
    static final int MOST_OF_DIALLED = 8 << 10;

    private final Function<SSLSession, @Nullable ChannelHandler> shaken;
    private final Handshake handshake = new Handshake();
    private boolean begun;

    /** Who dials may send its first calls with the end of its handshake, so it has no such bound. */
    private long left = Long.MAX_VALUE;

    /** @param shaken answers what is to stand behind TLS from now on, or null */
    AfterHandshake(Function<SSLSession, @Nullable ChannelHandler> shaken) {
        this.shaken = shaken;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object bytes) {
        if (!begun) {
            begun = true;
            begin(context);
        }
        int more = ((ByteBuf) bytes).readableBytes();
        left -= more;
        if (left >= 0 && handshake.goesOn(more)) {
            context.fireChannelRead(bytes);
        } else {
            ((ByteBuf) bytes).release();
            var _ = context.close();
        }
    }

    private void begin(ChannelHandlerContext context) {
        ChannelPipeline pipeline = context.pipeline();
        SslHandler tls = pipeline.get(SslHandler.class);
        if (tls.engine().getUseClientMode()) {
            left = MOST_OF_DIALLED;
        } else if (!OpenSsl.isAvailable()) {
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
