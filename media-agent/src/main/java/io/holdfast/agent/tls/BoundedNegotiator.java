package io.holdfast.agent.tls;

import io.grpc.netty.shaded.io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiator.ProtocolNegotiator;
import io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiators;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Connection;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.util.AsciiString;
import io.grpc.netty.shaded.io.netty.util.concurrent.ScheduledFuture;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** TLS as gRPC does it, for connections whose peer is bounded. This is the one place where gRPC shows them so early. */
final class BoundedNegotiator implements ProtocolNegotiator {
    private static final Complaints COMPLAINTS =
            new Complaints(LoggerFactory.getLogger(BoundedNegotiator.class), System::nanoTime);

    private final ProtocolNegotiator tls;
    private final BiFunction<Channel, Http2Connection, AfterHandshake> met;

    /** @param met told of each new connection, before its handshake */
    private BoundedNegotiator(
            ProtocolNegotiator tls, BiFunction<Channel, Http2Connection, AfterHandshake> met) {
        this.tls = tls;
        this.met = met;
    }

    /** Of each agent, on all ports of this process. */
    private static final Map<PeerIdentity, FrameBuffers.Kept> OF_AGENTS = new ConcurrentHashMap<>();

    /** Connections of one channel to an agent: the one in use, and older ones on which calls go on. */
    static final int MOST_TO_AGENT = 16;

    /** In which a peer that may call nothing gets to know why, in seconds. */
    private static final long REFUSAL_SECONDS = 5;

    /**
     * Of a server: {@link OpenConnections} counts its connections, {@link FrameBuffers} and {@link Crumbs} what agents say there.
     *
     * @param judge refuses peers whose certificates have ended or are revoked: they are told so, and cut
     * @param roles that may call something there; an agent is cut likewise where it may not
     */
    static BoundedNegotiator ofServer(SslContext context, Judge judge, Set<String> roles) {
        OpenConnections connections = new OpenConnections();
        return new BoundedNegotiator(
                InternalProtocolNegotiators.serverTls(context),
                (channel, http) -> {
                    OpenConnections.Connection connection =
                            connections.met(
                                    channel.remoteAddress(),
                                    () -> {
                                        cut(channel);
                                    });
                    var _ = channel.closeFuture().addListener(_ -> connection.closed());
                    Doorman.Guest guest = channel.attr(ServerLoops.GUEST).get();
                    return new AfterHandshake(
                            Handshake.accepted(guest),
                            session -> {
                                PeerIdentity peer = connection.shaken(session);
                                boolean lets = judge.lets(session);
                                boolean welcome = lets && roles.contains(peer.role());
                                if (!lets || (!welcome && peer.role().equals(PeerIdentity.AGENT))) {
                                    var _ =
                                            channel.eventLoop()
                                                    .schedule(
                                                            () -> {
                                                                cut(channel);
                                                            },
                                                            REFUSAL_SECONDS,
                                                            TimeUnit.SECONDS);
                                }
                                cutWhenRevoked(channel, session, judge);
                                if (welcome) {
                                    guest.proven(peer);
                                } else {
                                    guest.refused(peer.uri());
                                }
                                return letIn(peer, channel, http, welcome, guest);
                            });
                });
    }

    /** Closes it at once. {@code channel.close()} asks HTTP/2, which waits for open streams. */
    static void cut(Channel channel) {
        ChannelHandlerContext first = channel.pipeline().firstContext();
        var _ = first == null ? channel.close() : first.close();
    }

    /** Who may stay. */
    interface Judge {
        /** Whether this peer may call anything now. */
        boolean lets(SSLSession session);

        /** Whether a peer that was let in has been revoked since. */
        boolean isRevoked(SSLSession session);

        /** Rises whenever more is revoked. */
        long version();
    }

    /** Who calls nothing is judged by no call: a revoked peer could go on sending what costs us time. */
    private static void cutWhenRevoked(Channel channel, SSLSession session, Judge judge) {
        long[] judged = {judge.version()};
        ScheduledFuture<?> looks =
                channel.eventLoop()
                        .scheduleWithFixedDelay(
                                () -> {
                                    long now = judge.version();
                                    if (now != judged[0] && judge.isRevoked(session)) {
                                        cut(channel);
                                    }
                                    judged[0] = now;
                                },
                                REFUSAL_SECONDS,
                                REFUSAL_SECONDS,
                                TimeUnit.SECONDS);
        var _ = channel.closeFuture().addListener(_ -> looks.cancel(false));
    }

    /** @return what stands before HTTP/2 from now on */
    private static @Nullable ChannelHandler letIn(
            PeerIdentity peer,
            Channel channel,
            Http2Connection http,
            boolean welcome,
            Doorman.Guest guest) {
        if (!peer.role().equals(PeerIdentity.AGENT)) {
            return null;
        }
        FrameBuffers.Kept kept = OF_AGENTS.computeIfAbsent(peer, _ -> new FrameBuffers.Kept());
        http.addListener(new BoundedStreams(peer.toString(), kept, channel));
        FrameBuffers frames = new FrameBuffers(peer.toString(), kept, http);
        Runnable floods = () -> guest.floods(peer.uri());
        frames.whenCut(floods);
        channel.pipeline().addFirst(new Crumbs(frames, kept.crumbs(), welcome, floods));
        channel.pipeline().addLast(frames.unsent(channel));
        return frames;
    }

    /**
     * Of a node that calls an agent: {@link FrameBuffers} counts what that answers, {@link BoundedStreams} its streams:
     * it may push some of its own for as long as it has not acknowledged that we want none.
     *
     * @param agent for the log
     */
    static BoundedNegotiator toAgent(String agent, SslContext context) {
        FrameBuffers.Kept kept = new FrameBuffers.Kept();
        Queue<Channel> open = new ConcurrentLinkedQueue<>();
        return new BoundedNegotiator(
                InternalProtocolNegotiators.tls(context, null, null),
                (channel, http) ->
                        new AfterHandshake(
                                Handshake.withDialledAgent(),
                                _ -> {
                                    makeRoom(agent, open, channel);
                                    KnownAddresses.OF_PROCESS.add(
                                            agent, Source.of(channel.remoteAddress()));
                                    http.addListener(new BoundedStreams(agent, kept, channel));
                                    FrameBuffers frames =
                                            new FrameBuffers(agent, kept, http).ofAnswers();
                                    channel.pipeline()
                                            .addFirst(
                                                    new Crumbs(
                                                            frames,
                                                            kept.crumbs(),
                                                            true,
                                                            () -> slowed(agent)));
                                    channel.pipeline().addLast(frames.unsent(channel));
                                    return frames;
                                }));
    }

    private static void slowed(String agent) {
        COMPLAINTS.tell("Reads " + agent + " slowly: it answers in very many small parts");
    }

    /** gRPC connects anew when it is sent away, and leaves it to the peer to close the old connection. */
    private static void makeRoom(String agent, Queue<Channel> open, Channel newest) {
        open.add(newest);
        var _ = newest.closeFuture().addListener(_ -> open.remove(newest));
        Channel oldest = open.size() > MOST_TO_AGENT ? open.poll() : null;
        if (oldest != null) {
            COMPLAINTS.tell(
                    "Closed a connection of "
                            + agent
                            + ": it keeps "
                            + MOST_TO_AGENT
                            + " newer ones open");
            cut(oldest);
        }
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
                context.pipeline().addFirst(met.apply(context.channel(), http.connection()));
                context.pipeline().replace(this, null, negotiation);
            }
        };
    }

    @Override
    public void close() {
        tls.close();
    }
}
