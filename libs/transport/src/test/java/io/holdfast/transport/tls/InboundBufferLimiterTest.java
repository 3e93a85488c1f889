package io.holdfast.transport.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.embedded.EmbeddedChannel;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.DefaultHttp2Connection;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.DefaultHttp2LocalFlowController;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Exception;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class InboundBufferLimiterTest {
    private static final byte[] PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII);

    private static byte[] frame(int type, int flags, int length) {
        byte[] frame = new byte[9 + length];
        Arrays.fill(frame, (byte) type);
        frame[0] = (byte) (length >> 16);
        frame[1] = (byte) (length >> 8);
        frame[2] = (byte) length;
        frame[3] = (byte) type;
        frame[4] = (byte) flags;
        return frame;
    }

    /** More of a message that never ends, on a stream that is open. */
    private static byte[] data(int length) {
        byte[] frame = frame(0, 0, length);
        frame[8] = 1;
        Arrays.fill(frame, 9, frame.length, (byte) 1);
        return frame;
    }

    private static byte[] join(byte[]... parts) {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        Arrays.stream(parts).forEach(all::writeBytes);
        return all.toByteArray();
    }

    /** What HTTP/2 gets to see, buffer by buffer. */
    private static List<byte[]> pass(EmbeddedChannel channel, byte[]... buffers) {
        List<byte[]> seen = new ArrayList<>();
        for (byte[] buffer : buffers) {
            channel.writeInbound(Unpooled.copiedBuffer(buffer));
            for (ByteBuf out; (out = channel.readInbound()) != null; out.release()) {
                byte[] bytes = new byte[out.readableBytes()];
                out.readBytes(bytes);
                seen.add(bytes);
            }
        }
        return seen;
    }

    private final InboundBufferLimiter.PeerUsage kept = new InboundBufferLimiter.PeerUsage();

    private EmbeddedChannel channel() {
        return channel(new DefaultHttp2Connection(true));
    }

    private EmbeddedChannel channel(DefaultHttp2Connection http) {
        http.local().flowController(new DefaultHttp2LocalFlowController(http));
        try {
            http.remote().createStream(1, false);
        } catch (Http2Exception e) {
            throw new AssertionError(e);
        }
        return new EmbeddedChannel(new InboundBufferLimiter("thief", kept, http));
    }

    private static ByteBuf next(EmbeddedChannel channel) {
        return channel.readInbound();
    }

    /** Each costs the sender nothing, and this process a look at all of its streams. */
    @Test
    void settingsWithoutEndCloseTheConnection() {
        EmbeddedChannel channel = channel();
        byte[] settings = frame(4, 0, 6);
        var _ = pass(channel, PREFACE);
        for (int i = 0; i < InboundBufferLimiter.CONTROL_FRAME_BURST; i++) {
            var _ = pass(channel, settings);
        }
        assertThat(channel.isOpen()).isTrue();
        channel.writeOutbound(Unpooled.wrappedBuffer(new byte[1 << 20]));
        ((ByteBuf) channel.readOutbound()).release();
        for (int i = 0; i < 1_000; i++) {
            var _ = pass(channel, frame(8, 0, 4)); // windows, for what it got
        }
        for (int i = 0; i < 2 * InboundBufferLimiter.CONTROL_FRAME_BURST; i++) {
            channel.writeOutbound(Unpooled.wrappedBuffer(frame(6, 0, 8)));
            ((ByteBuf) channel.readOutbound()).release();
            var _ = pass(channel, frame(6, 1, 8)); // the answer
        }
        assertThat(channel.isOpen()).isTrue();
        for (int i = 0; i < 2 * InboundBufferLimiter.CONTROL_FRAME_BURST && channel.isOpen(); i++) {
            channel.writeOutbound(Unpooled.wrappedBuffer(frame(4, 1, 0)));
            ((ByteBuf) channel.readOutbound()).release();
            var _ = pass(channel, settings);
        }
        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void recordsOfTheJdksTlsThatNobodyReadsCloseTheConnection() {
        for (int connection = 0; connection < 2; connection++) {
            EmbeddedChannel channel = channel();
            channel.pipeline()
                    .addFirst(channel.pipeline().get(InboundBufferLimiter.class).newTlsBacklogLimiter(channel));
            int written = 0;
            for (; channel.isOpen() && written < 2 * TlsBacklogLimiter.MAX_RECORDS; written++) {
                var _ = channel.pipeline()
                        .context(InboundBufferLimiter.class)
                        .write(Unpooled.wrappedBuffer(new byte[27]));
            }
            assertThat(written).isEqualTo(TlsBacklogLimiter.MAX_RECORDS + 1);
        }
    }

    @Test
    void onlyDataMayComeInLargeFrames() {
        byte[] large = data(LargeFrames.BYTES);
        assertThat(join(pass(channel(), PREFACE, large).toArray(byte[][]::new))).isEqualTo(join(PREFACE, large));

        for (byte[] refused : List.of(data(LargeFrames.BYTES + 1), frame(1, 0, (16 << 10) + 1))) {
            EmbeddedChannel channel = channel();
            assertThat(pass(channel, PREFACE, refused)).containsExactly(PREFACE);
            assertThat(channel.isOpen()).isFalse();
        }
    }

    @Test
    void fewBytesOfAMessageDoNotKeepManyOthers() {
        EmbeddedChannel channel = channel();
        byte[] read = frame(0, 0, 9_000);
        channel.writeInbound(Unpooled.copiedBuffer(join(PREFACE, read, frame(0, 0, 1), read)));
        next(channel).release();
        List<ByteBuf> contents = new ArrayList<>();
        for (ByteBuf header; (header = next(channel)) != null; header.release()) {
            contents.add(next(channel));
        }
        contents.get(0).release();
        contents.get(2).release();
        assertThat(contents.get(1).capacity()).isEqualTo(1);
        contents.get(1).release();
    }

    /** Each takes one byte on the wire beside its header, and some hundred in memory. */
    @Test
    void aMessageInCrumbsEndsItsConnection() {
        EmbeddedChannel another = channel();
        var _ = pass(another, PREFACE);
        for (int i = 0; i < 1_000; i++) {
            var _ = pass(another, data(16_000));
        }
        EmbeddedChannel channel = channel();
        channel.writeInbound(Unpooled.copiedBuffer(PREFACE));
        byte[] crumbs = join(Collections.nCopies(1_000, data(1)).toArray(byte[][]::new));
        int sent = 0;
        while (channel.isOpen() && sent < 8 << 20) {
            channel.writeInbound(Unpooled.wrappedBuffer(crumbs));
            sent += 1_000;
        }
        assertThat(channel.isOpen()).isFalse();
        assertThat(sent).as("all connections of a peer count together").isLessThan(190_000);
        var _ = another.finishAndReleaseAll();
        var _ = channel.finishAndReleaseAll();
        assertThat(kept.bytes()).isZero();
    }

    /** Else he would read no refusal, and fill and end one stream after the other. */
    @Test
    void aStreamThatIsOverCountsUntilItsEndIsWritten() {
        DefaultHttp2Connection http = new DefaultHttp2Connection(true);
        EmbeddedChannel channel = channel(http);
        var _ = pass(channel, PREFACE, data(16_000));
        var _ = channel.write(Unpooled.wrappedBuffer(frame(1, 5, 40)));
        http.stream(1).close();
        assertThat(kept.bytes()).isGreaterThan(16_000);
        channel.flush();
        assertThat(kept.bytes()).isZero();
        var _ = channel.finishAndReleaseAll();
    }

    /** Else each long refusal stays in memory as long as the connection does. */
    @Test
    void aPeerDoesNotSayHowManyHeadersAreRemembered() {
        byte[] settings = frame(4, 0, 18);
        ByteBuffer.wrap(settings, 9, 18)
                .putShort((short) 1)
                .putInt(Integer.MAX_VALUE)
                .putShort((short) 4)
                .putInt(1 << 20)
                .putShort((short) 1)
                .putInt(-1);
        List<byte[]> seen = pass(channel(), PREFACE, settings);
        ByteBuffer told = ByteBuffer.wrap(seen.getLast());
        assertThat(told.getInt(2)).isEqualTo(4096);
        assertThat(told.getInt(8)).isEqualTo(1 << 20);
        assertThat(told.getInt(14)).isEqualTo(4096);
    }

    /** gRPC writes refusals and answers to pings whether there is room or not. */
    @Test
    void whoReadsNoAnswersLosesTheConnection() {
        EmbeddedChannel channel = channel();
        int asked = 0;
        while (channel.isOpen() && asked < 1 << 20) {
            var _ = channel.write(Unpooled.buffer(17).writeZero(17));
            asked++;
        }
        assertThat(channel.isOpen()).isFalse();
        assertThat(asked).isLessThan(40_000);
        assertThat(kept.unreadBytes())
                .as("what waited is let go with the connection")
                .isZero();
    }

    @Test
    void whatIsReadDoesNotCount() {
        EmbeddedChannel channel = channel();
        for (int i = 0; i < 100_000; i++) {
            var _ = channel.writeOutbound(Unpooled.EMPTY_BUFFER);
            channel.outboundMessages().clear();
        }
        assertThat(channel.isOpen()).isTrue();
        assertThat(kept.unreadBytes()).isZero();
        var _ = channel.finishAndReleaseAll();
    }

    @Test
    void paddingEndsTheConnection() {
        EmbeddedChannel channel = channel();
        assertThat(pass(channel, PREFACE, frame(0, 8, 20))).containsExactly(PREFACE);
        assertThat(channel.isOpen()).isFalse();
    }

    /** However TLS cuts them, no byte is lost, doubled or moved. */
    @Test
    void bytesStayAsTheyAre() {
        for (int seed = 0; seed < 300; seed++) {
            Random random = new Random(seed);
            ByteArrayOutputStream sent = new ByteArrayOutputStream();
            sent.writeBytes(PREFACE);
            for (int i = 0; i < 40; i++) {
                int type = random.nextInt(3) == 0 ? 0 : random.nextInt(10);
                int most = type == 4 ? 6 * InboundBufferLimiter.MAX_SETTINGS_PER_FRAME : 2_000;
                sent.writeBytes(frame(type, 0, random.nextInt(4) == 0 ? 0 : random.nextInt(most)));
            }
            byte[] all = sent.toByteArray();
            List<byte[]> buffers = new ArrayList<>();
            for (int at = 0; at < all.length; ) {
                int next = Math.min(all.length, at + 1 + random.nextInt(seed % 2 == 0 ? 30 : 5_000));
                buffers.add(Arrays.copyOfRange(all, at, next));
                at = next;
            }
            EmbeddedChannel channel = channel();
            assertThat(join(pass(channel, buffers.toArray(byte[][]::new)).toArray(byte[][]::new)))
                    .as("seed %d", seed)
                    .isEqualTo(all);
            assertThat(kept.bytes()).as("seed %d", seed).isZero();
        }
    }

    @Test
    void anAnswerHasHeadersTwiceAtMost() throws Exception {
        DefaultHttp2Connection http = new DefaultHttp2Connection(false);
        EmbeddedChannel channel =
                new EmbeddedChannel(new InboundBufferLimiter("thief", kept, http).limitResponseHeaders());
        http.local().createStream(0x01010101, true); // the stream of such a frame
        byte[] headers = frame(1, 4, 100);
        var _ = pass(channel, headers, headers);
        assertThat(channel.isOpen()).isTrue();
        assertThat(pass(channel, headers)).isEmpty();
        assertThat(channel.isOpen()).isFalse();
    }

    /** A byte for a call that is over is answered by a reset, as often as the peer likes. */
    @Test
    void resetsEarnAPeerNothing() {
        EmbeddedChannel channel = channel();
        var _ = pass(channel, PREFACE);
        for (int i = 0; i < 10 * InboundBufferLimiter.CONTROL_FRAME_BURST && channel.isOpen(); i++) {
            channel.writeOutbound(Unpooled.wrappedBuffer(frame(3, 0, 4)));
            ((ByteBuf) channel.readOutbound()).release();
            var _ = pass(channel, frame(4, 0, 6));
        }
        assertThat(channel.isOpen()).isFalse();
    }
}
