package io.holdfast.web.http;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpUtil;

/**
 * Closes a connection whose request head has more than {@value #MAX_HEAD_PARTS} parts: headers, cookies, media types, query fields. Each
 * takes at least a hundred bytes of heap, so a byte limit does not bound memory. Counts ahead of the HTTP codec, which buffers
 * incomplete heads. One instance per connection.
 */
public final class RequestHeaderLimiter extends ChannelInboundHandlerAdapter {
    /** A browser sends about 50 parts, and a form in the query string about as many again. */
    private static final int MAX_HEAD_PARTS = 400;

    private int partCount;
    private long remainingBodyBytes;

    private RequestHeaderLimiter() {}

    /** Installs the limiter's handlers before and after the HTTP codec. */
    public static void install(ChannelPipeline pipeline) {
        String codec = pipeline.context(HttpServerCodec.class).name();
        RequestHeaderLimiter head = new RequestHeaderLimiter();
        pipeline.addBefore(codec, null, head).addAfter(codec, null, head.new End());
    }

    /** Forwards the request head line by line, so that the codec can signal exactly where it ends. */
    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf buffer = (ByteBuf) message;
        try {
            while (buffer.isReadable() && context.channel().isOpen()) {
                int bytes = remainingBodyBytes > 0 ? consumeBodyBytes(buffer) : scanLine(buffer);
                if (partCount > MAX_HEAD_PARTS) {
                    HttpConnectionLimiter.closeImmediately(context.channel());
                    return;
                }
                context.fireChannelRead(buffer.readRetainedSlice(bytes));
            }
        } finally {
            buffer.release();
        }
    }

    private int consumeBodyBytes(ByteBuf buffer) {
        int bytes = (int) Math.min(remainingBodyBytes, buffer.readableBytes());
        remainingBodyBytes -= bytes;
        return bytes;
    }

    private int scanLine(ByteBuf buffer) {
        int bytes = 0;
        byte last = 0;
        while (last != '\n' && bytes < buffer.readableBytes()) {
            last = buffer.getByte(buffer.readerIndex() + bytes++);
            if (last == '\n' || last == '&' || last == ';' || last == ',') {
                partCount++;
            }
        }
        return bytes;
    }

    /** Resets the count at the end of each request head. */
    private final class End extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            if (message instanceof HttpRequest request
                    && request.decoderResult().isSuccess()) {
                partCount = 0;
                remainingBodyBytes = HttpUtil.getContentLength(request, 0L);
            }
            context.fireChannelRead(message);
        }
    }
}
