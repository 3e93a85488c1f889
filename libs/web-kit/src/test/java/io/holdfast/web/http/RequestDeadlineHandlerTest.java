package io.holdfast.web.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** On a clock that stands until it is moved. */
class RequestDeadlineHandlerTest {
    private final EmbeddedChannel connection = new EmbeddedChannel();

    @BeforeEach
    void connect() {
        connection.freezeTime();
        connection.pipeline().addLast(new RequestDeadlineHandler());
    }

    private void pass(long seconds) {
        connection.advanceTimeBy(seconds, TimeUnit.SECONDS);
        connection.runScheduledPendingTasks();
    }

    private void begin() {
        connection.writeInbound(new DefaultHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.POST, "/api/v1/holds"));
    }

    private void answer(HttpResponseStatus status) {
        connection.writeOutbound(new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, status));
    }

    @Test
    void aSilentConnectionIsClosed() {
        pass(RequestDeadlineHandler.TIMEOUT_SECONDS - 1);
        assertThat(connection.isOpen()).isTrue();
        pass(1);
        assertThat(connection.isOpen()).isFalse();
    }

    @Test
    void aRequestThatTricklesIsCutAllTheSame() {
        begin();
        for (int i = 0; i < RequestDeadlineHandler.TIMEOUT_SECONDS; i++) {
            assertThat(connection.isOpen()).isTrue();
            connection.writeInbound(new DefaultHttpContent(Unpooled.wrappedBuffer(new byte[1])));
            pass(1);
        }
        assertThat(connection.isOpen()).isFalse();
    }

    @Test
    void anAnswerMayTakeHoursAndTheNextRequestHasItsOwnTime() {
        begin();
        answer(HttpResponseStatus.CONTINUE);
        connection.writeInbound(LastHttpContent.EMPTY_LAST_CONTENT);
        pass(TimeUnit.HOURS.toSeconds(2));
        answer(HttpResponseStatus.OK);
        pass(RequestDeadlineHandler.TIMEOUT_SECONDS - 1);
        assertThat(connection.isOpen()).isTrue();
        pass(1);
        assertThat(connection.isOpen()).isFalse();
    }

    @Test
    void aRequestThatIsRefusedBeforeItsEndGivesNoTime() {
        begin();
        answer(HttpResponseStatus.REQUEST_ENTITY_TOO_LARGE);
        pass(RequestDeadlineHandler.TIMEOUT_SECONDS / 2);
        connection.writeInbound(LastHttpContent.EMPTY_LAST_CONTENT);
        pass(RequestDeadlineHandler.TIMEOUT_SECONDS / 2);
        assertThat(connection.isOpen()).isFalse();
    }
}
