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

    private final AtomicInteger queuedRecords;
    private final Runnable disconnect;

    /** @param queuedRecords shared by all connections of the agent */
    TlsBacklogLimiter(AtomicInteger queuedRecords, Runnable disconnect) {
        this.queuedRecords = queuedRecords;
        this.disconnect = disconnect;
    }

    @Override
    public void write(ChannelHandlerContext context, Object record, ChannelPromise promise) {
        boolean tooMany = queuedRecords.incrementAndGet() > MAX_RECORDS;
        var _ = context.write(record, promise.unvoid().addListener(_ -> queuedRecords.decrementAndGet()));
        if (tooMany) {
            disconnect.run();
        }
    }
}
