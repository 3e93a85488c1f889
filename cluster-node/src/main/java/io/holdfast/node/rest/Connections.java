package io.holdfast.node.rest;

import io.holdfast.agent.Alarms;
import io.holdfast.agent.tls.ConnectionLimiter;
import io.holdfast.agent.tls.PeerIdentity;
import io.micronaut.context.event.BeanCreatedEvent;
import io.micronaut.context.event.BeanCreatedEventListener;
import io.micronaut.http.netty.channel.ChannelPipelineCustomizer;
import io.micronaut.http.server.netty.NettyServerCustomizer;
import io.micronaut.http.server.netty.NettyServerCustomizer.ChannelRole;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AttributeKey;
import jakarta.inject.Singleton;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Limits the connections of the REST API: the port has a {@link ConnectionLimiter}, a peer may have {@value #MAX_OF_PEER}
 * connections, and each has a {@link RequestDeadline}. The static parts serve the console, the portal and the join port, too.
 */
@Singleton
final class Connections
        implements BeanCreatedEventListener<NettyServerCustomizer.Registry>, NettyServerCustomizer {
    static final int MAX_OF_PEER = 100;

    /** Who may have the node buffer a request, before {@link PeerFilter} judges it. */
    private static final Set<String> ROLES =
            Set.of(PeerIdentity.NODE, PeerIdentity.OPERATOR, PeerIdentity.PORTAL);

    /** Set on every accepted channel. */
    static final AttributeKey<ConnectionLimiter.Connection> CONNECTION =
            AttributeKey.valueOf("holdfast.connection");

    private final Alarms alarms;
    private final StrangersBytes sent = new StrangersBytes();

    Connections(Alarms alarms) {
        this.alarms = alarms;
    }

    @Override
    public NettyServerCustomizer.Registry onCreated(
            BeanCreatedEvent<NettyServerCustomizer.Registry> event) {
        event.getBean().register(this);
        return event.getBean();
    }

    @Override
    public NettyServerCustomizer specializeForChannel(Channel channel, ChannelRole role) {
        return customizer(this, channel, role, ConnectionLimiter.MAX_PENDING, this::bound);
    }

    /** Puts an {@link Acceptor} before a listener, and has each connection bounded once its pipeline stands. */
    static NettyServerCustomizer customizer(
            NettyServerCustomizer all,
            Channel channel,
            ChannelRole role,
            int maxPending,
            Consumer<Channel> bound) {
        if (role == ChannelRole.LISTENER) {
            channel.pipeline().addFirst(new Acceptor(maxPending));
        }
        return role != ChannelRole.CONNECTION
                ? all
                : new NettyServerCustomizer() {
                    @Override
                    public void onInitialPipelineBuilt() {
                        bound.accept(channel);
                    }
                };
    }

    private void bound(Channel channel) {
        channel.pipeline()
                .addAfter(
                        ChannelPipelineCustomizer.HANDLER_HTTP_SERVER_CODEC,
                        "request-deadline",
                        new RequestDeadline());
        SslHandler tls = channel.pipeline().get(SslHandler.class);
        sent.bound(channel.pipeline());
        tls.handshakeFuture()
                .addListener(shaken -> {
                    if (shaken.isSuccess()) {
                        admit(channel, tls);
                    }
                });
    }

    /** Not within the handshake: anybody can show another's certificate there, and the alarm would name that one. */
    private void admit(Channel channel, SslHandler tls) {
        PeerIdentity peer = PeerIdentity.of(tls.engine().getSession());
        if (!ROLES.contains(peer.role())) {
            of(channel).reject(peer);
            alarms.raise(
                    peer.uri(),
                    Alarms.REQUEST,
                    "Refused " + peer + ": the REST API is for operators, nodes and portals");
        } else if (of(channel).authenticate(peer, MAX_OF_PEER)) {
            return;
        } else if (of(channel).isPending()) {
            alarms.raise(
                    peer.uri(),
                    Alarms.REQUEST,
                    "Refused a connection of " + peer + ": it has " + MAX_OF_PEER + " open");
        }
        channel.pipeline()
                .addAfter(channel.pipeline().context(tls).name(), "unheard", new Unheard());
        cut(channel);
    }

    /** Drops what came together with the end of a handshake. */
    private static final class Unheard extends SimpleChannelInboundHandler<Object> {
        @Override
        protected void channelRead0(ChannelHandlerContext context, Object bytes) {}
    }

    /** Asks the port's {@link ConnectionLimiter} about each new connection, before its pipeline is built. */
    static final class Acceptor extends ChannelInboundHandlerAdapter {
        private final int maxPending;
        private @Nullable ConnectionLimiter limiter;

        Acceptor(int maxPending) {
            this.maxPending = maxPending;
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object accepted) {
            if (limiter == null) {
                ConnectionLimiter made =
                        ConnectionLimiter.of(context.channel().localAddress(), maxPending);
                var _ = context.channel().closeFuture().addListener(_ -> made.close());
                limiter = made;
            }
            Channel channel = (Channel) accepted;
            ConnectionLimiter.Connection connection =
                    limiter.accept(
                            channel.remoteAddress(),
                            () -> channel.eventLoop().execute(() -> cut(channel)));
            if (connection == null) {
                channel.unsafe().closeForcibly();
                return;
            }
            channel.attr(CONNECTION).set(connection);
            var _ = channel.closeFuture().addListener(_ -> connection.release());
            context.fireChannelRead(channel);
        }
    }

    static ConnectionLimiter.Connection of(Channel channel) {
        return channel.attr(CONNECTION).get();
    }

    /** The peer has shown a session or an invitation. Cuts the connection if that peer has too many. */
    static void authenticate(Channel channel, String who) {
        if (!of(channel).authenticate(who, MAX_OF_PEER)) {
            cut(channel);
        }
    }

    /** At once: {@code channel.close()} asks TLS, which waits for a peer that says nothing. */
    static void cut(Channel channel) {
        ChannelHandlerContext first = channel.pipeline().firstContext();
        var _ = first == null ? channel.close() : first.close();
    }
}
