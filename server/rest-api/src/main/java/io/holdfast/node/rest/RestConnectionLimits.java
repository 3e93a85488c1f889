package io.holdfast.node.rest;

import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.transport.tls.ConnectionLimiter;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.web.http.HandshakeMemoryLimiter;
import io.holdfast.web.http.HttpConnectionLimiter;
import io.holdfast.web.http.RequestDeadlineHandler;
import io.micronaut.context.event.BeanCreatedEvent;
import io.micronaut.context.event.BeanCreatedEventListener;
import io.micronaut.http.netty.channel.ChannelPipelineCustomizer;
import io.micronaut.http.server.netty.NettyServerCustomizer;
import io.micronaut.http.server.netty.NettyServerCustomizer.ChannelRole;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.ssl.SslHandler;
import jakarta.inject.Singleton;
import java.util.Set;

/**
 * Limits the connections of the REST API: the port has a {@link ConnectionLimiter}, a peer may have {@value HttpConnectionLimiter#MAX_CONNECTIONS_PER_PEER}
 * connections, and each has a {@link RequestDeadlineHandler}.
 */
@Singleton
final class RestConnectionLimits
        implements BeanCreatedEventListener<NettyServerCustomizer.Registry>, NettyServerCustomizer {

    /** The roles whose requests are buffered, for {@link RestAuthFilter} to check. */
    private static final Set<String> ALLOWED_ROLES =
            Set.of(PeerIdentity.NODE_ROLE, PeerIdentity.OPERATOR_ROLE, PeerIdentity.PORTAL_ROLE);

    private final SecurityAlarmSink alarms;
    private final HandshakeMemoryLimiter handshakeLimiter = new HandshakeMemoryLimiter();

    RestConnectionLimits(SecurityAlarmSink alarms) {
        this.alarms = alarms;
    }

    @Override
    public NettyServerCustomizer.Registry onCreated(BeanCreatedEvent<NettyServerCustomizer.Registry> event) {
        event.getBean().register(this);
        return event.getBean();
    }

    @Override
    public NettyServerCustomizer specializeForChannel(Channel channel, ChannelRole role) {
        return HttpConnectionLimiter.customizer(
                this, channel, role, ConnectionLimiter.MAX_PENDING, this::installLimits);
    }

    private void installLimits(Channel channel) {
        channel.pipeline()
                .addAfter(
                        ChannelPipelineCustomizer.HANDLER_HTTP_SERVER_CODEC,
                        "request-deadline",
                        new RequestDeadlineHandler());
        SslHandler tls = channel.pipeline().get(SslHandler.class);
        handshakeLimiter.install(channel.pipeline());
        tls.handshakeFuture().addListener(handshake -> {
            if (handshake.isSuccess()) {
                admitOrClose(channel, tls);
            }
        });
    }

    /** Runs after the handshake: until then anyone can present another peer's certificate, and the alarm would blame that peer. */
    private void admitOrClose(Channel channel, SslHandler tls) {
        PeerIdentity peer = PeerIdentity.of(tls.engine().getSession());
        if (!ALLOWED_ROLES.contains(peer.role())) {
            HttpConnectionLimiter.connectionOf(channel).reject(peer);
            alarms.raise(
                    peer.uri(),
                    SecurityAlarmSink.REQUEST,
                    "Refused " + peer + ": the REST API is for operators, nodes and portals");
        } else if (HttpConnectionLimiter.connectionOf(channel)
                .authenticate(peer, HttpConnectionLimiter.MAX_CONNECTIONS_PER_PEER)) {
            return;
        } else if (HttpConnectionLimiter.connectionOf(channel).isPending()) {
            alarms.raise(
                    peer.uri(),
                    SecurityAlarmSink.REQUEST,
                    "Refused a connection of %s: it has %s open"
                            .formatted(peer, HttpConnectionLimiter.MAX_CONNECTIONS_PER_PEER));
        }
        channel.pipeline().addAfter(channel.pipeline().context(tls).name(), "unheard", new EarlyDataDropper());
        HttpConnectionLimiter.closeImmediately(channel);
    }

    /** Drops the data that arrived together with the end of a rejected peer's handshake. */
    private static final class EarlyDataDropper extends SimpleChannelInboundHandler<Object> {
        @Override
        protected void channelRead0(ChannelHandlerContext context, Object bytes) {}
    }
}
