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
 * its beginning or the end of the last answer, even if the peer keeps sending bytes. Responses have no deadline.
 */
public final class RequestDeadlineHandler extends ChannelDuplexHandler {
    /** Longer than the JDK client's idle timeout (30 s), so that it never reuses a connection that was closed here. */
    static final int SECONDS = 60;

    /** The number of fully received requests that have no response yet. */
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

    /** Whether the message is a 1xx response such as {@code 100 Continue}, which does not end the exchange. */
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
