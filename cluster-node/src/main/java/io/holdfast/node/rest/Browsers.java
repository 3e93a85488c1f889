package io.holdfast.node.rest;

import io.holdfast.agent.tls.Doorman;
import io.holdfast.agent.tls.OpenConnections;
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
import io.netty.util.AttributeKey;
import io.netty.util.ReferenceCountUtil;

/**
 * Bounds the connections of a server at which everybody may shake hands. A connection is a stranger's until it has shown a
 * session. Strangers make way for each other, and those who are known for each other, as {@link OpenConnections} says. A
 * connection carries one request at a time, as a browser's does, and has a {@link RequestDeadline}; {@link HeadParts} and
 * {@link TlsRecords} bound its memory and its work. A stranger's ends after {@value #OF_STRANGER} answers, so that what he can ask is paced
 * with his connections. Thread-safe.
 */
public final class Browsers implements NettyServerCustomizer {
    static final int OF_STRANGER = 16;

    private static final AttributeKey<Runnable> WELCOME = AttributeKey.valueOf("holdfast.welcome");

    private final OpenConnections strangers = new OpenConnections(Doorman.AT_ONCE);
    private final OpenConnections known = new OpenConnections();
    private final StrangersBytes sent = new StrangersBytes();
    private final TlsRecords records = new TlsRecords(System::nanoTime);

    /** A connection has shown a session: no flood of strangers takes its place. */
    public static void welcome(Channel channel, String who) {
        Runnable once = channel.attr(WELCOME).getAndSet(null);
        if (once != null) {
            once.run();
            Connections.proven(channel, who);
        }
    }

    @Override
    public NettyServerCustomizer specializeForChannel(Channel channel, ChannelRole role) {
        return Connections.customizer(this, channel, role, this::bound);
    }

    private void bound(Channel channel) {
        String codec = ChannelPipelineCustomizer.HANDLER_HTTP_SERVER_CODEC;
        sent.bound(channel.pipeline());
        channel.pipeline()
                .addAfter(codec, null, new RequestDeadline())
                .addAfter(codec, null, new OneAtATime());
        HeadParts.bound(channel.pipeline());
        records.bound(channel, () -> channel.attr(WELCOME).get() != null);
        OpenConnections.Connection stranger = count(strangers, channel);
        channel.attr(WELCOME)
                .set(() -> {
                    stranger.closed();
                    count(known, channel);
                });
    }

    private static OpenConnections.Connection count(OpenConnections among, Channel channel) {
        OpenConnections.Connection one =
                among.met(channel.remoteAddress(), () -> Connections.cut(channel));
        channel.closeFuture().addListener(_ -> one.closed());
        return one;
    }

    /** Cuts whoever asks before the last answer has begun, or sends what would have to be unpacked. */
    private static final class OneAtATime extends ChannelDuplexHandler {
        private boolean asked;
        private int answers;
        private boolean last;

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            if (message instanceof HttpRequest request) {
                if (asked
                        || last
                        || request.decoderResult().isFailure()
                        || request.headers().contains(HttpHeaderNames.CONTENT_ENCODING)
                        || request.headers().contains(HttpHeaderNames.TRANSFER_ENCODING)) {
                    Connections.cut(context.channel());
                }
                asked = true;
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
                asked = false;
                if (context.channel().attr(WELCOME).get() != null && ++answers >= OF_STRANGER) {
                    response.headers().set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE);
                    last = true;
                }
            }
            if (last && message instanceof LastHttpContent) {
                context.write(message, promise.unvoid()).addListener(ChannelFutureListener.CLOSE);
            } else {
                var _ = context.write(message, promise);
            }
        }

        /** Strangers write nothing into the log; nor does a browser that does not trust the certificate yet. */
        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            Connections.cut(context.channel());
        }
    }
}
