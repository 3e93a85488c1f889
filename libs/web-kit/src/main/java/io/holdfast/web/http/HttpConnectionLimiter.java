package io.holdfast.web.http;

import io.holdfast.transport.tls.ConnectionLimiter;
import io.micronaut.http.server.netty.NettyServerCustomizer;
import io.micronaut.http.server.netty.NettyServerCustomizer.ChannelRole;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.AttributeKey;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Applies a {@link ConnectionLimiter} to the Netty channels of an HTTP port. */
public final class HttpConnectionLimiter {
    public static final int MAX_CONNECTIONS_PER_PEER = 100;

    /** Set on every accepted channel. */
    public static final AttributeKey<ConnectionLimiter.Connection> CONNECTION =
            AttributeKey.valueOf("holdfast.connection");

    private HttpConnectionLimiter() {}

    /** Adds an {@link Acceptor} to a listener, and calls {@code installer} once a connection's pipeline is built. */
    public static NettyServerCustomizer customizer(
            NettyServerCustomizer parent,
            Channel channel,
            ChannelRole role,
            int maxPending,
            Consumer<Channel> installer) {
        if (role == ChannelRole.LISTENER) {
            channel.pipeline().addFirst(new Acceptor(maxPending));
        }
        return role != ChannelRole.CONNECTION
                ? parent
                : new NettyServerCustomizer() {
                    @Override
                    public void onInitialPipelineBuilt() {
                        installer.accept(channel);
                    }
                };
    }

    /** Asks the port's {@link ConnectionLimiter} about each new connection, before its pipeline is built. */
    public static final class Acceptor extends ChannelInboundHandlerAdapter {
        private final int maxPending;
        private @Nullable ConnectionLimiter limiter;

        public Acceptor(int maxPending) {
            this.maxPending = maxPending;
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object accepted) {
            if (limiter == null) {
                ConnectionLimiter created =
                        ConnectionLimiter.of(context.channel().localAddress(), maxPending);
                var _ = context.channel().closeFuture().addListener(_ -> created.close());
                limiter = created;
            }
            Channel channel = (Channel) accepted;
            ConnectionLimiter.Connection connection = limiter.accept(
                    channel.remoteAddress(), () -> channel.eventLoop().execute(() -> closeImmediately(channel)));
            if (connection == null) {
                channel.unsafe().closeForcibly();
                return;
            }
            channel.attr(CONNECTION).set(connection);
            var _ = channel.closeFuture().addListener(_ -> connection.release());
            context.fireChannelRead(channel);
        }
    }

    public static ConnectionLimiter.Connection connectionOf(Channel channel) {
        return channel.attr(CONNECTION).get();
    }

    /** Records that the peer presented a session or an invitation. Disconnects it if it has too many connections. */
    public static void authenticate(Channel channel, String peer) {
        if (!connectionOf(channel).authenticate(peer, MAX_CONNECTIONS_PER_PEER)) {
            closeImmediately(channel);
        }
    }

    /** Closes the socket directly. {@code channel.close()} goes through TLS, which would wait for an unresponsive peer. */
    public static void closeImmediately(Channel channel) {
        ChannelHandlerContext first = channel.pipeline().firstContext();
        var _ = first == null ? channel.close() : first.close();
    }
}
