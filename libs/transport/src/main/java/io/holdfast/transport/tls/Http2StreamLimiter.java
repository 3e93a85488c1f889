package io.holdfast.transport.tls;

import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Stream;
import org.slf4j.LoggerFactory;

/**
 * Limits the open HTTP/2 streams on one agent connection. A refused call's stream and headers stay in memory until the caller
 * closes it too, so a peer that leaves too many open is disconnected.
 */
final class Http2StreamLimiter extends Http2ConnectionAdapter {
    /** The limit per agent across all ports. Far above {@link PeerAuthInterceptor#MAX_CALLS_PER_AGENT}. */
    static final int MAX_STREAMS = 512;

    private static final RefusalLogger REFUSAL_LOG =
            new RefusalLogger(LoggerFactory.getLogger(Http2StreamLimiter.class), System::nanoTime);

    private final String peer;
    private final InboundBufferLimiter.PeerUsage usage;
    private final Channel channel;
    private boolean disconnected;

    /** @param peer the peer's name in log messages */
    Http2StreamLimiter(String peer, InboundBufferLimiter.PeerUsage usage, Channel channel) {
        this.peer = peer;
        this.usage = usage;
        this.channel = channel;
    }

    @Override
    public void onStreamAdded(Http2Stream stream) {
        if (usage.streams().incrementAndGet() > MAX_STREAMS && !disconnected) {
            disconnected = true;
            REFUSAL_LOG.warn("Closed a connection of %s: it has left %s calls open".formatted(peer, MAX_STREAMS));
            BoundedTlsNegotiator.closeNow(channel);
        }
    }

    @Override
    public void onStreamRemoved(Http2Stream stream) {
        usage.streams().decrementAndGet();
    }
}
