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
 * Closes an HTTP/1.1 connection on which no whole request came within {@value #TIMEOUT_SECONDS} s, counted from
 * its beginning or the end of the last answer, even if the peer keeps sending bytes. Responses have no deadline.
 */
public final class RequestDeadlineHandler extends ChannelDuplexHandler {
    /** Longer than the JDK client's idle timeout (30 s), so that it never reuses a connection that was closed here. */
    static final int TIMEOUT_SECONDS = 60;

    /** The number of fully received requests that have no response yet. */
    private int pendingRequests;

    private @Nullable Future<?> deadline;

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        updateDeadline(context);
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        cancelDeadline();
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        if (message instanceof LastHttpContent) {
            pendingRequests++;
            updateDeadline(context);
        }
        context.fireChannelRead(message);
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        if (message instanceof LastHttpContent && !isInterim(message)) {
            pendingRequests--;
            updateDeadline(context);
        }
        var _ = context.write(message, promise);
    }

    /** Whether the message is a 1xx response such as {@code 100 Continue}, which does not end the exchange. */
    private static boolean isInterim(Object message) {
        return message instanceof HttpResponse response
                && response.status().codeClass() == HttpStatusClass.INFORMATIONAL;
    }

    private void updateDeadline(ChannelHandlerContext context) {
        if (pendingRequests > 0) {
            cancelDeadline();
        } else if (deadline == null) {
            deadline = context.executor()
                    .schedule(
                            () -> {
                                var _ = context.close();
                            },
                            TIMEOUT_SECONDS,
                            TimeUnit.SECONDS);
        }
    }

    private void cancelDeadline() {
        if (deadline != null) {
            deadline.cancel(false);
            deadline = null;
        }
    }
}
