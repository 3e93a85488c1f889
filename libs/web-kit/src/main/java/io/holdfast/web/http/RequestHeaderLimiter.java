package io.holdfast.web.http;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpUtil;

/**
 * Closes a connection whose request head has more than {@value #MOST} parts: headers, cookies, media types, query fields. Each
 * takes at least a hundred bytes of heap, so a byte limit does not bound memory. Counts ahead of the HTTP codec, which buffers
 * incomplete heads. One instance per connection.
 */
public final class RequestHeaderLimiter extends ChannelInboundHandlerAdapter {
    /** A browser sends about 50 parts, and a form in the query string about as many again. */
    private static final int MOST = 400;

    private int parts;

    private long body;

    private RequestHeaderLimiter() {}

    /** Installs the limiter's handlers before and after the HTTP codec. */
    public static void bound(ChannelPipeline pipeline) {
        String codec = pipeline.context(HttpServerCodec.class).name();
        RequestHeaderLimiter head = new RequestHeaderLimiter();
        pipeline.addBefore(codec, null, head).addAfter(codec, null, head.new End());
    }

    /** Forwards the request head line by line, so that the codec can signal exactly where it ends. */
    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf read = (ByteBuf) message;
        try {
            while (read.isReadable() && context.channel().isOpen()) {
                int bytes = body > 0 ? ofBody(read) : ofLine(read);
                if (parts > MOST) {
                    HttpConnectionLimiter.cut(context.channel());
                    return;
                }
                context.fireChannelRead(read.readRetainedSlice(bytes));
            }
        } finally {
            read.release();
        }
    }

    private int ofBody(ByteBuf read) {
        int bytes = (int) Math.min(body, read.readableBytes());
        body -= bytes;
        return bytes;
    }

    private int ofLine(ByteBuf read) {
        int bytes = 0;
        byte last = 0;
        while (last != '\n' && bytes < read.readableBytes()) {
            last = read.getByte(read.readerIndex() + bytes++);
            if (last == '\n' || last == '&' || last == ';' || last == ',') {
                parts++;
            }
        }
        return bytes;
    }

    /** Resets the count at the end of each request head. */
    private final class End extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            if (message instanceof HttpRequest request && request.decoderResult().isSuccess()) {
                parts = 0;
                body = HttpUtil.getContentLength(request, 0L);
            }
            context.fireChannelRead(message);
        }
    }
}
