package io.holdfast.transport.tls;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufHolder;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelOutboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.ChannelPromise;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Connection;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Error;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Stream;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * Limits the messages that wait to be sent to an agent, between gRPC and HTTP/2. A message stays queued until the agent opens its
 * flow-control window, even after its call ends. A peer with more queued than its calls can account for is disconnected. There is
 * no time limit, since a link may stall. One instance per connection.
 */
final class OutboundBufferLimiter extends ChannelOutboundHandlerAdapter {
    /** More than an agent can have in flight with the maximum number of reads and the largest frames. */
    static final long MAX_BYTES = 192L << 20;

    /** Each queued buffer costs a few hundred bytes of heap. An agent requests 512 frames ahead per read. */
    static final long MAX_QUEUED_BUFFERS = 50_000;

    /** Smaller buffers are copied out of Netty's pool, where they could pin many times their size. */
    private static final int MIN_POOLED_BYTES = 256 << 10;

    private final Count queued;
    private final Http2Connection http;
    private final Consumer<String> disconnect;

    /** The data queued for one agent, across all its connections. Thread-safe. */
    static final class Count {
        private final AtomicLong bytes = new AtomicLong();
        private final AtomicLong parts = new AtomicLong();
    }

    /** @param disconnect closes the connection with the given reason */
    OutboundBufferLimiter(Count queued, Http2Connection http, Consumer<String> disconnect) {
        this.queued = queued;
        this.http = http;
        this.disconnect = disconnect;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        if (http.isServer()) {
            return;
        }
        http.addListener(new Http2ConnectionAdapter() {
            @Override
            public void onStreamHalfClosed(Http2Stream stream) {
                if (stream.state() == Http2Stream.State.HALF_CLOSED_REMOTE) {
                    context.executor().execute(() -> reset(context, stream.id()));
                }
            }
        });
    }

    /** Resets a stream whose response ended before the agent read the whole request. gRPC would leave the rest queued. */
    private void reset(ChannelHandlerContext context, int stream) {
        ChannelHandlerContext httpContext = context.pipeline().context(Http2ConnectionHandler.class);
        if (httpContext != null && http.stream(stream) != null) {
            var _ = ((Http2ConnectionHandler) httpContext.handler())
                    .resetStream(httpContext, stream, Http2Error.CANCEL.code(), httpContext.newPromise());
            httpContext.flush();
        }
    }

    private static ByteBufHolder copyUnpooled(ByteBufHolder part) {
        ByteBuf pooled = part.content();
        try {
            return part.replace(UnpooledBuffers.buffer(pooled.readableBytes()).writeBytes(pooled));
        } finally {
            pooled.release();
        }
    }

    @Override
    public void write(ChannelHandlerContext context, Object command, ChannelPromise promise) {
        if (!(command instanceof ByteBufHolder part)) {
            var _ = context.write(command, promise);
            return;
        }
        int size = part.content().readableBytes();
        ByteBufHolder waiting = size < MIN_POOLED_BYTES ? copyUnpooled(part) : part;
        long bytes = queued.bytes.addAndGet(size);
        long parts = queued.parts.incrementAndGet();
        var _ = context.write(waiting, promise.unvoid().addListener(_ -> {
            queued.bytes.addAndGet(-size);
            queued.parts.decrementAndGet();
        }));
        if (bytes > MAX_BYTES || parts > MAX_QUEUED_BUFFERS) {
            disconnect.accept("it does not take %d messages of %d bytes in all".formatted(parts, bytes));
        }
    }
}
