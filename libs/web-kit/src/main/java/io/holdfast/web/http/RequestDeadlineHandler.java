package io.holdfast.web.http;

import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpStatusClass;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Closes an HTTP/1.1 connection on which no whole request came within {@value #SECONDS} s, counted from
 * its beginning or the end of the last answer, however busily the peer sends. The answer itself may take
 * as long as it takes.
 */
public final class RequestDeadlineHandler extends ChannelDuplexHandler {
    /** Longer than the JDK's client keeps an idle connection (30 s), or it would ask in vain. */
    static final int SECONDS = 60;

    /** Requests that came whole, without those that were answered. */
    private int unanswered;

    private @Nullable Future<?> deadline;

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        judge(context);
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        stop();
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        if (message instanceof LastHttpContent) {
            unanswered++;
            judge(context);
        }
        context.fireChannelRead(message);
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        if (message instanceof LastHttpContent && !isInterim(message)) {
            unanswered--;
            judge(context);
        }
        var _ = context.write(message, promise);
    }

    /** As in {@code 100 Continue}, which asks for the rest of the request. */
    private static boolean isInterim(Object message) {
        return message instanceof HttpResponse response
                && response.status().codeClass() == HttpStatusClass.INFORMATIONAL;
    }

    private void judge(ChannelHandlerContext context) {
        if (unanswered > 0) {
            stop();
        } else if (deadline == null) {
            deadline =
                    context.executor()
                            .schedule(
                                    () -> {
                                        var _ = context.close();
                                    },
                                    SECONDS,
                                    TimeUnit.SECONDS);
        }
    }

    private void stop() {
        if (deadline != null) {
            deadline.cancel(false);
            deadline = null;
        }
    }
}
