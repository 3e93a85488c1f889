package io.holdfast.transport.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.SimpleChannelInboundHandler;
import io.grpc.netty.shaded.io.netty.channel.embedded.EmbeddedChannel;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.Semaphore;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.junit.jupiter.api.Test;

class HandshakeMeteringHandlerTest {
    private static ConnectionLimiter.Connection accepted() {
        InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 1);
        try (var limiter = new ConnectionLimiter(1, 1, new Semaphore(1), () -> 0)) {
            return limiter.accept(address, () -> {});
        }
    }

    /** How many bytes of a short read and a long one get through to TLS. */
    private static int passed(boolean dials) throws Exception {
        SSLEngine engine = SSLContext.getDefault().createSSLEngine();
        engine.setUseClientMode(dials);
        int[] passed = {0};
        EmbeddedChannel channel = new EmbeddedChannel(
                new HandshakeMeteringHandler(new HandshakeCostLimiter(dials ? null : accepted()), _ -> null),
                new SimpleChannelInboundHandler<ByteBuf>() {
                    @Override
                    protected void channelRead0(ChannelHandlerContext context, ByteBuf read) {
                        passed[0] += read.readableBytes();
                    }
                },
                new SslHandler(engine));
        channel.pipeline()
                .fireChannelRead(Unpooled.buffer().writeZero(4_000))
                .fireChannelRead(Unpooled.buffer().writeZero(60_000));
        var _ = channel.releaseOutbound();
        return passed[0];
    }

    @Test
    void aLongAnswerOfADialledAgentIsNotRead() throws Exception {
        assertThat(passed(true)).isEqualTo(4_000);
    }

    @Test
    void aCallerMaySendItsFirstCallsWithItsHandshake() throws Exception {
        assertThat(passed(false)).isEqualTo(64_000);
    }
}
