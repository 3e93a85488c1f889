package io.holdfast.replication.raft;

import io.holdfast.transport.tls.ConnectionLimiter;
import io.holdfast.transport.tls.GrpcTls;
import io.holdfast.transport.tls.HandshakeCostLimiter;
import io.holdfast.transport.tls.PeerIdentity;
import javax.net.ssl.SSLException;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.thirdparty.io.grpc.netty.GrpcHttp2ConnectionHandler;
import org.apache.ratis.thirdparty.io.grpc.netty.GrpcSslContexts;
import org.apache.ratis.thirdparty.io.grpc.netty.InternalProtocolNegotiator.ProtocolNegotiator;
import org.apache.ratis.thirdparty.io.grpc.netty.InternalProtocolNegotiators;
import org.apache.ratis.thirdparty.io.netty.buffer.ByteBuf;
import org.apache.ratis.thirdparty.io.netty.channel.Channel;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandler;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandlerContext;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelInboundHandlerAdapter;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.OpenSslContextOption;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.ReferenceCountedOpenSslEngine;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContextBuilder;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslHandler;
import org.apache.ratis.thirdparty.io.netty.util.AsciiString;

/**
 * Applies the connection limits of the agents' services to Ratis' own copy of gRPC. Only nodes get beyond the
 * handshake here.
 */
final class RaftConnectionLimiter implements ProtocolNegotiator {
    private final ProtocolNegotiator tls;

    RaftConnectionLimiter(SslContext context) {
        this.tls = InternalProtocolNegotiators.serverTls(context);
    }

    /** Ratis' client-side TLS, with the same limit as other channels: an attacker may have taken over a member's address. */
    static SslContext clientSslContext(GrpcTlsConfig config) {
        try {
            return GrpcSslContexts.configure(SslContextBuilder.forClient())
                    .protocols("TLSv1.3")
                    .keyManager(config.getKeyManager().getKeyManager())
                    .trustManager(config.getTrustManager().getTrustManager())
                    .option(OpenSslContextOption.MAX_CERTIFICATE_LIST_BYTES, GrpcTls.MAX_HANDSHAKE_MESSAGE_BYTES)
                    .build();
        } catch (SSLException e) {
            throw new IllegalStateException("TLS cannot be set up", e);
        }
    }

    /** Closes at once; {@code channel.close()} would let TLS wait for the peer. */
    static void closeNow(Channel channel) {
        ChannelHandlerContext first = channel.pipeline().firstContext();
        var _ = first == null ? channel.close() : first.close();
    }

    @Override
    public AsciiString scheme() {
        return tls.scheme();
    }

    @Override
    public ChannelHandler newHandler(GrpcHttp2ConnectionHandler http) {
        ChannelHandler negotiation = tls.newHandler(http);
        return new ChannelInboundHandlerAdapter() {
            @Override
            public void handlerAdded(ChannelHandlerContext context) {
                Channel channel = context.channel();
                channel.pipeline()
                        .addFirst(new FirstBytes(
                                channel.attr(RaftEventLoops.CONNECTION_KEY).get()));
                channel.pipeline().replace(this, null, negotiation);
            }
        };
    }

    @Override
    public void close() {
        tls.close();
    }

    /** Limits the handshake and authenticates the peer after it. The TLS handler is in the pipeline once bytes arrive. */
    private static final class FirstBytes extends ChannelInboundHandlerAdapter {
        private final ConnectionLimiter.Connection connection;
        private final HandshakeCostLimiter handshake;
        private boolean handshakeStarted;

        FirstBytes(ConnectionLimiter.Connection connection) {
            this.connection = connection;
            this.handshake = new HandshakeCostLimiter(connection);
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object bytes) {
            if (!handshakeStarted) {
                handshakeStarted = true;
                onHandshakeStart(context.channel());
            }
            int more = ((ByteBuf) bytes).readableBytes();
            if (!handshake.meterRead(more, () -> context.fireChannelRead(bytes))) {
                ((ByteBuf) bytes).release();
                var _ = context.close();
            }
        }

        private void onHandshakeStart(Channel channel) {
            SslHandler tls = channel.pipeline().get(SslHandler.class);
            if (!(tls.engine() instanceof ReferenceCountedOpenSslEngine)) {
                HandshakeCostLimiter.restrictKeyExchanges(tls.engine());
            }
            var _ = tls.handshakeFuture().addListener(shaken -> {
                if (shaken.isSuccess()) {
                    channel.pipeline().remove(this);
                    if (!connection.authenticate(PeerIdentity.of(tls.engine().getSession()))) {
                        closeNow(channel);
                    }
                }
            });
        }
    }
}
