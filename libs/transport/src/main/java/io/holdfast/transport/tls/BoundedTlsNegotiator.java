package io.holdfast.transport.tls;

import io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiator.ProtocolNegotiator;
import io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiators;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Connection;
import io.grpc.netty.shaded.io.netty.handler.ssl.OpenSsl;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.util.concurrent.ScheduledFuture;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import javax.net.ssl.SSLSession;
import org.slf4j.LoggerFactory;

/** Makes gRPC's TLS negotiators with per-peer limits added. */
final class BoundedTlsNegotiator {
    private static final RefusalLogger REFUSAL_LOG =
            new RefusalLogger(LoggerFactory.getLogger(BoundedTlsNegotiator.class), System::nanoTime);

    private BoundedTlsNegotiator() {}

    /** Each agent's memory use, across all ports of this process. */
    private static final Map<PeerIdentity, InboundBufferLimiter.PeerUsage> USAGE_BY_AGENT = new ConcurrentHashMap<>();

    /** The limit per channel: the current connection plus older ones that still have calls. */
    static final int MAX_CONNECTIONS_TO_AGENT = 16;

    /** How long a rejected peer stays connected so that it can read the reason. Also the interval of revocation checks. */
    private static final long REFUSAL_GRACE_SECONDS = 5;

    /**
     * Returns a server's negotiator. {@link ConnectionLimiter} limits each peer's connections, and {@link InboundBufferLimiter}
     * the memory used for agents.
     *
     * @param peerCheck rejects expired and revoked certificates; such peers get an error and are then disconnected
     * @param roles the roles that may call some service of this server; other peers are rejected likewise
     */
    static ProtocolNegotiator forServer(SslContext context, PeerCheck peerCheck, Set<String> roles) {
        return metering(InternalProtocolNegotiators.serverTls(context), (channel, http) -> {
            var connection = channel.attr(ServerEventLoops.CONNECTION).get();
            return new HandshakeMeteringHandler(new HandshakeCostLimiter(connection), session -> {
                PeerIdentity peer = PeerIdentity.of(session);
                if (!peerCheck.isAllowed(session) || !roles.contains(peer.role())) {
                    connection.reject(peer);
                    var _ = channel.eventLoop()
                            .schedule(() -> closeNow(channel), REFUSAL_GRACE_SECONDS, TimeUnit.SECONDS);
                } else if (connection.authenticate(peer)) {
                    closeWhenRevoked(channel, session, peerCheck);
                } else {
                    closeNow(channel);
                }
                if (!peer.role().equals(PeerIdentity.AGENT_ROLE)) {
                    return null;
                }
                var usage = USAGE_BY_AGENT.computeIfAbsent(peer, _ -> new InboundBufferLimiter.PeerUsage());
                InboundBufferLimiter frames = installLimiters(peer.toString(), usage, channel, http);
                frames.onDisconnect(connection::reportFlood);
                return frames;
            });
        });
    }

    /** Closes a connection immediately. {@code channel.close()} goes through HTTP/2, which waits for open streams. */
    static void closeNow(Channel channel) {
        ChannelHandlerContext first = channel.pipeline().firstContext();
        var _ = first == null ? channel.close() : first.close();
    }

    /** Decides which peers may stay connected. */
    interface PeerCheck {
        /** Whether this peer may call anything now. */
        boolean isAllowed(SSLSession session);

        /** Whether an admitted peer has since been revoked. */
        boolean isRevoked(SSLSession session);

        /** Returns a counter that increases with each new revocation. */
        long revocationVersion();
    }

    /** Checks periodically for revocation. Per-call checks miss a peer that makes no calls but keeps sending costly frames. */
    private static void closeWhenRevoked(Channel channel, SSLSession session, PeerCheck peerCheck) {
        long[] checkedVersion = {peerCheck.revocationVersion()};
        ScheduledFuture<?> checks = channel.eventLoop()
                .scheduleWithFixedDelay(
                        () -> {
                            long now = peerCheck.revocationVersion();
                            if (now != checkedVersion[0] && peerCheck.isRevoked(session)) {
                                closeNow(channel);
                            }
                            checkedVersion[0] = now;
                        },
                        REFUSAL_GRACE_SECONDS,
                        REFUSAL_GRACE_SECONDS,
                        TimeUnit.SECONDS);
        var _ = channel.closeFuture().addListener(_ -> checks.cancel(false));
    }

    /** Installs the limits on the memory that an agent takes. @return the handler to put between TLS and HTTP/2 */
    private static InboundBufferLimiter installLimiters(
            String agent, InboundBufferLimiter.PeerUsage usage, Channel channel, Http2Connection http) {
        http.addListener(new Http2StreamLimiter(agent, usage, channel));
        InboundBufferLimiter frames = new InboundBufferLimiter(agent, usage, http);
        if (!OpenSsl.isAvailable()) {
            channel.pipeline().addFirst(frames.newTlsBacklogLimiter(channel));
        }
        channel.pipeline().addLast(frames.newOutboundLimiter(channel));
        return frames;
    }

    /**
     * Returns the negotiator with which a node calls an agent. {@link InboundBufferLimiter} limits the responses, and {@link
     * Http2StreamLimiter} the streams, which the agent can push until it acknowledges that push is disabled.
     *
     * @param agent the agent's name in log messages
     */
    static ProtocolNegotiator forAgentClient(String agent, SslContext context) {
        InboundBufferLimiter.PeerUsage usage = new InboundBufferLimiter.PeerUsage();
        Queue<Channel> open = new ConcurrentLinkedQueue<>();
        return metering(
                InternalProtocolNegotiators.tls(context, null, null),
                (channel, http) -> new HandshakeMeteringHandler(new HandshakeCostLimiter(null), _ -> {
                    limitConnections(agent, open, channel);
                    return installLimiters(agent, usage, channel, http).limitResponseHeaders();
                }));
    }

    /**
     * Closes the oldest connection beyond the limit. After a GOAWAY, gRPC reconnects and leaves the old one for the peer to
     * close.
     */
    private static void limitConnections(String agent, Queue<Channel> open, Channel newest) {
        open.add(newest);
        var _ = newest.closeFuture().addListener(_ -> open.remove(newest));
        Channel oldest = open.size() > MAX_CONNECTIONS_TO_AGENT ? open.poll() : null;
        if (oldest != null) {
            REFUSAL_LOG.warn("Closed a connection of %s: it keeps %s newer ones open"
                    .formatted(agent, MAX_CONNECTIONS_TO_AGENT));
            closeNow(oldest);
        }
    }

    /** @param onConnect called for each new connection, before its handshake */
    private static ProtocolNegotiator metering(
            ProtocolNegotiator tls, BiFunction<Channel, Http2Connection, HandshakeMeteringHandler> onConnect) {
        return new PreparingNegotiator(
                tls, (channel, http) -> channel.pipeline().addFirst(onConnect.apply(channel, http.connection())));
    }
}
