package io.holdfast.transport.tls;

import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelOutboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.ChannelPromise;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Limits the TLS records that wait to be sent to an agent. The JDK's TLS answers every KeyUpdate by itself, out of sight of
 * {@link InboundBufferLimiter}, so an agent that never reads could fill the heap. BoringSSL does not need this. For one connection.
 */
final class TlsBacklogLimiter extends ChannelOutboundHandlerAdapter {
    /** More than the number of frames that {@link InboundBufferLimiter} allows to be queued. */
    static final int MAX_RECORDS = 40_000;

    private final AtomicInteger waiting;
    private final Runnable cut;

    /** @param waiting shared by all connections of the agent */
    TlsBacklogLimiter(AtomicInteger waiting, Runnable cut) {
        this.waiting = waiting;
        this.cut = cut;
    }

    @Override
    public void write(ChannelHandlerContext context, Object record, ChannelPromise promise) {
        boolean tooMany = waiting.incrementAndGet() > MAX_RECORDS;
        var _ = context.write(record, promise.unvoid().addListener(_ -> waiting.decrementAndGet()));
        if (tooMany) {
            cut.run();
        }
    }
}
