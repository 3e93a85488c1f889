package io.holdfast.agent.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.embedded.EmbeddedChannel;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.DefaultHttp2Connection;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.DefaultHttp2LocalFlowController;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Exception;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class CrumbsTest {
    private static final int DATA = 0;
    private static final int HEADERS = 1;

    private long now;
    private final Crumbs.Account account = new Crumbs.Account(() -> now);
    private final DefaultHttp2Connection http = new DefaultHttp2Connection(false);
    private int named;
    private boolean jdk;
    private long worked;
    private long frameNanos;

    @BeforeEach
    void call() throws Http2Exception {
        http.local().flowController(new DefaultHttp2LocalFlowController(http));
        http.local().createStream(1, false);
    }

    /** @param ofTls bytes of each read that TLS keeps for itself */
    private EmbeddedChannel channel(boolean welcome, int ofTls) {
        FrameBuffers frames = new FrameBuffers("thief", new FrameBuffers.Kept(account), http);
        frames.worked = () -> worked += frameNanos;
        frames.whenCut(() -> named++);
        EmbeddedChannel channel =
                new EmbeddedChannel(
                        new Crumbs(frames, account, welcome, () -> named++, jdk),
                        new ChannelInboundHandlerAdapter() {
                            @Override
                            public void channelRead(ChannelHandlerContext context, Object read) {
                                context.fireChannelRead(((ByteBuf) read).skipBytes(ofTls));
                            }
                        },
                        frames);
        channel.freezeTime();
        return channel;
    }

    /** Sends the same read while the channel reads, and 1,000 times at most. @return how often */
    private static int send(EmbeddedChannel channel, int ofTls, int frames, int type, int length) {
        ByteBuf read = Unpooled.buffer().writeZero(ofTls);
        for (int i = 0; i < frames; i++) {
            read.writeMedium(length).writeByte(type).writeByte(0).writeInt(1);
            // One message where there is room for it, and else part of an endless one.
            read.writeBytes(length < 5 ? new byte[] {1} : message(length));
        }
        int sent = 0;
        for (; sent < 1_000 && channel.config().isAutoRead(); sent++) {
            channel.writeInbound(read.retainedDuplicate());
            var _ = channel.releaseInbound();
        }
        return sent;
    }

    private static byte[] message(int length) {
        return ByteBuffer.allocate(length).putInt(1, length - 5).array();
    }

    private void pass(EmbeddedChannel channel, int millis) {
        now += TimeUnit.MILLISECONDS.toNanos(millis);
        channel.advanceTimeBy(millis, TimeUnit.MILLISECONDS);
        channel.runPendingTasks();
    }

    @Test
    void framesOfOneByteWaitOnAllConnectionsOfAnAgentAndGoOn() {
        EmbeddedChannel channel = channel(true, 0);
        assertThat(send(channel, 0, 5_000, DATA, 1)).isEqualTo(21);
        assertThat(send(channel(true, 0), 0, 1, DATA, 1)).isOne();
        pass(channel, 500);
        assertThat(send(channel, 0, 5_000, DATA, 1)).isEqualTo(10);
        assertThat(channel.isOpen()).isTrue();
        assertThat(named).isZero();
    }

    /** HTTP/2 answers each with a reset, and only a server counts those. */
    @Test
    void soDoFewForACallThatIsOver() {
        var _ = http.stream(1).close();
        assertThat(send(channel(true, 0), 0, 100, DATA, 1)).isLessThan(30);
    }

    @Test
    void soDoRecordsOfOneByte() {
        assertThat(send(channel(true, 22 * 1_000), 22 * 1_000, 1, DATA, 991)).isLessThan(110);
    }

    @Test
    void whatTheJdksTlsKeepsForItselfCostsMore() {
        jdk = true;
        assertThat(send(channel(true, 4 * 22), 4 * 22, 4, DATA, 16_000))
                .as("a backup")
                .isEqualTo(1_000);
        assertThat(send(channel(true, 16_000), 16_000, 1, DATA, 1)).isLessThan(12);
    }

    @Test
    void whoLetsTheAnswersOfTheJdksTlsWaitIsCut() {
        jdk = true;
        for (int connection = 1; connection <= 2; connection++) {
            EmbeddedChannel channel = channel(true, 0);
            int written = 0;
            for (; channel.isOpen() && written < 2 * Crumbs.MOST_WAITING; written++) {
                var _ =
                        channel.pipeline()
                                .context(FrameBuffers.class)
                                .write(Unpooled.wrappedBuffer(new byte[27]));
            }
            assertThat(written).isEqualTo(Crumbs.MOST_WAITING + 1);
            assertThat(named).isEqualTo(connection);
        }
    }

    @Test
    void soDoCalls() {
        EmbeddedChannel channel = channel(true, 0);
        int calls = 0;
        while (channel.config().isAutoRead() && calls < 10_000) {
            // Each is answered, so it is no frame without a message.
            for (int i = 0; i < 3; i++) {
                channel.writeOutbound(Unpooled.buffer().writeZero(30));
            }
            channel.writeInbound(
                    Unpooled.buffer().writeMedium(0).writeByte(HEADERS).writeByte(0).writeInt(1));
            calls++;
        }
        assertThat(calls).isBetween(2_000, 2_500);
    }

    /** Each of their bytes may be a header. */
    @Test
    void soDoLongHeaders() {
        assertThat(send(channel(true, 0), 0, 1, HEADERS, 10_000)).isLessThan(90);
    }

    @Test
    void soDoShortHeadersThatTakeLong() {
        frameNanos = 1_000_000;
        assertThat(send(channel(true, 0), 0, 1, HEADERS, 8)).isBetween(95, 105);
        assertThat(named).isZero();
    }

    @Test
    void whoSendsManyOfThemInOneReadIsCutInItsMidstAndOnEachNewConnection() {
        frameNanos = 1_000_000;
        for (int connection = 1; connection <= 3; connection++) {
            EmbeddedChannel channel = channel(true, 0);
            var _ = send(channel, 0, 950, HEADERS, 8);
            assertThat(channel.isOpen()).isFalse();
        }
        assertThat(worked / frameNanos / 2).as("calls that were read").isBetween(600L, 650L);
        assertThat(named).isGreaterThanOrEqualTo(3);
    }

    @Test
    void theFirstCallsToAColdProcessDoNotWait() {
        frameNanos = TimeUnit.SECONDS.toNanos(2);
        assertThat(send(channel(true, 0), 0, 1, HEADERS, 8)).isGreaterThan(15);
    }

    @Test
    void aBackupNeverWaitsButWhoMayCallNothingDoes() {
        assertThat(send(channel(true, 4 * 22), 4 * 22, 4, DATA, 16_000)).isEqualTo(1_000);
        assertThat(send(channel(true, 0), 0, 1, DATA, 1_400)).isEqualTo(1_000);
        assertThat(account.add(Crumbs.A_SECOND)).as("it owes nothing").isZero();
        now += TimeUnit.SECONDS.toNanos(1);
        assertThat(send(channel(false, 4 * 22), 4 * 22, 4, DATA, 16_000)).isLessThan(20);
    }

    @Test
    void whoGoesOnIsNamed() {
        EmbeddedChannel channel = channel(true, 0);
        var _ = account.add(12L * Crumbs.A_SECOND);
        var _ = send(channel, 0, 1, DATA, 1);
        assertThat(named).isOne();
    }

    @Test
    void whatIsLeftOfOneWhoWaitsAndHasClosedIsNotRead() {
        EmbeddedChannel channel = channel(true, 0);
        var _ = account.add(Crumbs.A_SECOND);
        var _ = send(channel, 0, 1, DATA, 1);
        assertThat(channel.writeInbound(Unpooled.buffer().writeZero(9))).isFalse();
        assertThat(channel.isOpen()).isFalse();
    }
}
