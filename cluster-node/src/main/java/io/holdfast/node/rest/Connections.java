package io.holdfast.node.rest;

import io.holdfast.agent.Alarms;
import io.holdfast.agent.tls.Doorman;
import io.holdfast.agent.tls.OpenConnections;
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
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;

/**
 * Bounds what connections can take from the node. A {@link Doorman} is asked before anything is made for one, and {@link
 * OpenConnections} which of those stay that have not finished the handshake. Each has a {@link RequestDeadline}. A peer
 * may have {@value #MAX_OF_PEER}.
 */
@Singleton
final class Connections
        implements BeanCreatedEventListener<NettyServerCustomizer.Registry>, NettyServerCustomizer {
    static final int MAX_OF_PEER = 100;

    /** Who may have the node buffer a request, before {@link PeerFilter} judges it. */
    private static final Set<String> ROLES =
            Set.of(PeerIdentity.NODE, PeerIdentity.OPERATOR, PeerIdentity.PORTAL);

    /** Of each connection that was let in. */
    private static final AttributeKey<Doorman.Guest> GUEST = AttributeKey.valueOf("holdfast.guest");

    private final Alarms alarms;
    private final OpenConnections strangers = new OpenConnections();
    private final StrangersBytes sent = new StrangersBytes();
    private final Map<PeerIdentity, Integer> peers = new ConcurrentHashMap<>();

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
        return customizer(this, channel, role, this::bound);
    }

    /** Puts the {@link Door} before a listener, and has each connection bounded once its pipeline stands. */
    static NettyServerCustomizer customizer(
            NettyServerCustomizer all, Channel channel, ChannelRole role, Consumer<Channel> bound) {
        if (role == ChannelRole.LISTENER) {
            channel.pipeline().addFirst(new Door());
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
        OpenConnections.Connection stranger =
                strangers.met(channel.remoteAddress(), () -> cut(channel));
        channel.closeFuture().addListener(_ -> stranger.closed());
        sent.bound(channel.pipeline());
        tls.handshakeFuture()
                .addListener(shaken -> {
                    stranger.closed();
                    if (shaken.isSuccess()) {
                        admit(channel, tls);
                    }
                });
    }

    /** Not within the handshake: anybody can show another's certificate there, and the alarm would name that one. */
    private void admit(Channel channel, SslHandler tls) {
        PeerIdentity peer = identity(tls);
        if (ROLES.contains(peer.role())) {
            guest(channel).ifPresent(guest -> guest.proven(peer));
            count(channel, peer);
            return;
        }
        alarms.raise(
                peer.uri(),
                Alarms.REQUEST,
                "Refused " + peer + ": the REST API is for operators, nodes and portals");
        channel.pipeline()
                .addAfter(channel.pipeline().context(tls).name(), "unheard", new Unheard());
        cut(channel);
    }

    /** Drops what came together with the end of a handshake. */
    private static final class Unheard extends SimpleChannelInboundHandler<Object> {
        @Override
        protected void channelRead0(ChannelHandlerContext context, Object bytes) {}
    }

    /** What a listener reads are new connections. */
    static final class Door extends ChannelInboundHandlerAdapter {
        private @Nullable Doorman doorman;

        @Override
        public void channelRead(ChannelHandlerContext context, Object connection) {
            if (doorman == null) {
                Doorman first = Doorman.at(context.channel().localAddress(), context.executor());
                var _ = context.channel().closeFuture().addListener(_ -> first.close());
                doorman = first;
            }
            Channel channel = (Channel) connection;
            doorman.knock(
                    channel.remoteAddress(),
                    guest -> {
                        channel.attr(GUEST).set(guest);
                        var _ = channel.closeFuture().addListener(_ -> guest.closed());
                        context.fireChannelRead(connection);
                    },
                    () -> channel.unsafe().closeForcibly());
        }
    }

    /** The peer of a connection has shown who he is, and may be here. */
    static void proven(Channel channel, String who) {
        guest(channel).ifPresent(guest -> guest.proven(who));
    }

    /** The peer of a connection does again and again what no honest one does. */
    static void floods(Channel channel) {
        guest(channel).ifPresent(guest -> guest.floods(""));
    }

    static Optional<Doorman.Guest> guest(Channel channel) {
        return Optional.ofNullable(channel.attr(GUEST).get());
    }

    /** At once: {@code channel.close()} asks TLS, which waits for a peer that says nothing. */
    static void cut(Channel channel) {
        ChannelHandlerContext first = channel.pipeline().firstContext();
        var _ = first == null ? channel.close() : first.close();
    }

    private void count(Channel channel, PeerIdentity peer) {
        int open = peers.merge(peer, 1, Integer::sum);
        channel.closeFuture()
                .addListener(_ -> peers.computeIfPresent(peer, (_, n) -> n == 1 ? null : n - 1));
        if (open > MAX_OF_PEER) {
            alarms.raise(
                    peer.uri(),
                    Alarms.REQUEST,
                    "Refused a connection of " + peer + ": it has " + MAX_OF_PEER + " open");
            var _ = channel.close();
        }
    }

    private static PeerIdentity identity(SslHandler tls) {
        try {
            return PeerIdentity.from(
                    (X509Certificate) tls.engine().getSession().getPeerCertificates()[0]);
        } catch (SSLPeerUnverifiedException | CertificateException e) {
            throw new IllegalStateException("The handshake let in a peer without identity", e);
        }
    }
}
