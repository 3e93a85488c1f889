package io.holdfast.transport.tls;

import io.grpc.netty.shaded.io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiator.ProtocolNegotiator;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelOutboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.ChannelPromise;
import io.grpc.netty.shaded.io.netty.channel.WriteBufferWaterMark;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Settings;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Stream;

/**
 * Lets the connections of a storage carry HTTP/2 frames of {@value #BYTES} bytes. At the usual 16 KiB, handling the frames costs more
 * than encrypting them. gRPC has no option for this, so the size is announced with a connection's first call.
 */
final class LargeFrames {
    static final int BYTES = 256 << 10;

    private LargeFrames() {}

    static ProtocolNegotiator addTo(ProtocolNegotiator negotiator) {
        return new PreparingNegotiator(negotiator, LargeFrames::prepare);
    }

    private static void prepare(Channel channel, GrpcHttp2ConnectionHandler http) {
        channel.config().setRecvByteBufAllocator(new AdaptiveRecvByteBufAllocator(64, 2048, BYTES));
        http.connection().addListener(new Http2ConnectionAdapter() {
            private boolean isAnnounced;

            @Override
            public void onStreamActive(Http2Stream stream) {
                if (!isAnnounced) {
                    isAnnounced = true;
                    channel.eventLoop().execute(() -> announce(channel, http));
                }
            }
        });
    }

    private static void announce(Channel channel, GrpcHttp2ConnectionHandler http) {
        ChannelHandlerContext context = channel.pipeline().context(http);
        if (context != null) {
            channel.pipeline().addFirst(new QueueSizer());
            var _ = http.encoder()
                    .writeSettings(context, new Http2Settings().maxFrameSize(BYTES), context.newPromise());
            context.flush();
        }
    }

    /** How much may wait for the socket, which also bounds a frame. On a slow link, a keepalive behind a long queue would come too late. */
    static WriteBufferWaterMark queueFor(long sentBytes, long elapsedNanos) {
        return sentBytes * 100 >= elapsedNanos // 10 MB/s
                ? new WriteBufferWaterMark(BYTES, 2 * BYTES - 1)
                : WriteBufferWaterMark.DEFAULT;
    }

    /** Applies {@link #queueFor} ten times a second, while data flows. */
    private static final class QueueSizer extends ChannelOutboundHandlerAdapter {
        private static final long PERIOD_NANOS = 100_000_000;

        private long sinceNanos = System.nanoTime();
        private long sentBytes;

        @Override
        public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
            long now = System.nanoTime();
            if (now - sinceNanos >= PERIOD_NANOS) {
                context.channel().config().setWriteBufferWaterMark(queueFor(sentBytes, now - sinceNanos));
                sinceNanos = now;
                sentBytes = 0;
            }
            sentBytes += message instanceof ByteBuf bytes ? bytes.readableBytes() : 0;
            var _ = context.write(message, promise);
        }
    }
}
