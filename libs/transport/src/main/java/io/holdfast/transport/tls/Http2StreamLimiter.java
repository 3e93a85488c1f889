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
    /** The limit per agent across all ports. Far above {@link PeerAuthInterceptor#AGENT_CALLS}. */
    static final int MOST = 512;

    private static final RefusalLogger COMPLAINTS =
            new RefusalLogger(LoggerFactory.getLogger(Http2StreamLimiter.class), System::nanoTime);

    private final String peer;
    private final InboundBufferLimiter.PeerUsage kept;
    private final Channel channel;
    private boolean over;

    /** @param peer the peer's name in log messages */
    Http2StreamLimiter(String peer, InboundBufferLimiter.PeerUsage kept, Channel channel) {
        this.peer = peer;
        this.kept = kept;
        this.channel = channel;
    }

    @Override
    public void onStreamAdded(Http2Stream stream) {
        if (kept.streams().incrementAndGet() > MOST && !over) {
            over = true;
            COMPLAINTS.tell(
                    "Closed a connection of " + peer + ": it has left " + MOST + " calls open");
            BoundedTlsNegotiator.cut(channel);
        }
    }

    @Override
    public void onStreamRemoved(Http2Stream stream) {
        kept.streams().decrementAndGet();
    }
}
