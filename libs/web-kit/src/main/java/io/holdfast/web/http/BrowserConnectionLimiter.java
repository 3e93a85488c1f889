package io.holdfast.web.http;

import io.holdfast.transport.tls.ConnectionLimiter;
import io.micronaut.http.netty.channel.ChannelPipelineCustomizer;
import io.micronaut.http.server.netty.NettyServerCustomizer;
import io.micronaut.http.server.netty.NettyServerCustomizer.ChannelRole;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.ReferenceCountUtil;

/**
 * Limits the connections of a port that needs no client certificate. For its {@link ConnectionLimiter}, a connection has
 * authenticated once it has shown a session; until then it gets {@value #MAX_ANONYMOUS_RESPONSES} responses, so that the limit on handshakes
 * also limits anonymous requests. A connection carries one request at a time and has a {@link RequestDeadlineHandler}; {@link
 * RequestHeaderLimiter} and {@link TlsRecordLimiter} limit its memory and CPU time. Thread-safe.
 */
public final class BrowserConnectionLimiter implements NettyServerCustomizer {
    static final int MAX_ANONYMOUS_RESPONSES = 16;

    /** Lower than on other ports, since each pending connection may hold a request in the heap. */
    private static final int MAX_PENDING = 256;

    private final HandshakeMemoryLimiter handshakeLimiter = new HandshakeMemoryLimiter();

    /** Marks a connection that has presented a session, so that a flood of anonymous ones cannot evict it. */
    public static void markAuthenticated(Channel channel, String user) {
        HttpConnectionLimiter.authenticate(channel, user);
    }

    @Override
    public NettyServerCustomizer specializeForChannel(Channel channel, ChannelRole role) {
        return HttpConnectionLimiter.customizer(this, channel, role, MAX_PENDING, this::installLimits);
    }

    private void installLimits(Channel channel) {
        String codec = ChannelPipelineCustomizer.HANDLER_HTTP_SERVER_CODEC;
        handshakeLimiter.install(channel.pipeline());
        channel.pipeline().addAfter(codec, null, new RequestDeadlineHandler()).addAfter(codec, null, new OneAtATime());
        RequestHeaderLimiter.install(channel.pipeline());
        TlsRecordLimiter.install(channel);
    }

    /** Disconnects clients that pipeline requests, or send malformed, compressed or chunked ones. */
    private static final class OneAtATime extends ChannelDuplexHandler {
        private boolean requestPending;
        private int responseCount;
        private boolean closeAfterResponse;

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            if (message instanceof HttpRequest request) {
                if (requestPending
                        || closeAfterResponse
                        || request.decoderResult().isFailure()
                        || request.headers().contains(HttpHeaderNames.CONTENT_ENCODING)
                        || request.headers().contains(HttpHeaderNames.TRANSFER_ENCODING)) {
                    HttpConnectionLimiter.closeImmediately(context.channel());
                }
                requestPending = true;
            }
            if (context.channel().isOpen()) {
                context.fireChannelRead(message);
            } else {
                ReferenceCountUtil.release(message);
            }
        }

        @Override
        public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
            if (message instanceof HttpResponse response) {
                requestPending = false;
                if (!HttpConnectionLimiter.connectionOf(context.channel()).isAuthenticated()
                        && ++responseCount >= MAX_ANONYMOUS_RESPONSES) {
                    response.headers().set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE);
                    closeAfterResponse = true;
                }
            }
            if (closeAfterResponse && message instanceof LastHttpContent) {
                context.write(message, promise.unvoid()).addListener(ChannelFutureListener.CLOSE);
            } else {
                var _ = context.write(message, promise);
            }
        }

        /** Disconnects without logging, so that anonymous peers and certificate warnings cannot flood the log. */
        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            HttpConnectionLimiter.closeImmediately(context.channel());
        }
    }
}
