package io.holdfast.node.rest;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.tls.PeerIdentity;
import io.holdfast.agent.tls.TlsMaterial;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslHandler;
import java.nio.ByteBuffer;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.junit.jupiter.api.Test;

/** The JDK's TLS at both ends. {@code EntranceTest} has a real port. */
class TlsRecordsTest {
    private static final TlsMaterial NODE = new TestPki(new UUID(1, 1)).of(PeerIdentity.NODE, "l1");
    private static final SSLContext TLS = NODE.sslContext(Set.of(PeerIdentity.NODE));

    private long now;
    private final TlsRecords records = new TlsRecords(() -> now);

    /** All come from one address. */
    private final class Line {
        private final EmbeddedChannel client = end(true);
        private final EmbeddedChannel server = end(false);
        private final int step;

        /** @param step bytes that the server reads at once */
        Line(boolean stranger, int step) {
            this.step = step;
            records.bound(server, () -> stranger);
            for (int i = 0; i < 3; i++) {
                carry();
            }
        }

        private static EmbeddedChannel end(boolean client) {
            SSLEngine engine = TLS.createSSLEngine();
            engine.setUseClientMode(client);
            return new EmbeddedChannel(new SslHandler(engine));
        }

        private void carry() {
            for (ByteBuf out; (out = client.readOutbound()) != null; out.release()) {
                while (out.isReadable() && server.isOpen()) {
                    server.writeInbound(out.readBytes(Math.min(step, out.readableBytes())));
                }
            }
            for (ByteBuf out; (out = server.readOutbound()) != null; ) {
                client.writeInbound(out);
            }
        }

        /** Whether so many bytes, sent at once, arrive. */
        boolean carries(int bytes) {
            client.writeOutbound(Unpooled.wrappedBuffer(new byte[bytes]));
            carry();
            int come = 0;
            for (ByteBuf in; (in = server.readInbound()) != null; in.release()) {
                come += in.readableBytes();
            }
            return come == bytes;
        }

        /** @return how many of a hundred requests for new keys leave the connection open */
        int newKeys() throws Exception {
            int asked = 0;
            for (; asked < 100; asked++) {
                client.pipeline().get(SslHandler.class).engine().beginHandshake();
                if (!carries(1)) {
                    break;
                }
            }
            return asked;
        }
    }

    @Test
    void contentPassesHoweverItIsCut() {
        for (int step : new int[] {1, 3, 7, 1_400, 1 << 16}) {
            Line line = new Line(true, step);
            assertThat(line.carries(1) && line.carries(40_000)).as("by %d", step).isTrue();
        }
    }

    @Test
    void whoAsksForNewKeysIsCutAndSendsOnlyShortRecordsForAWhile() throws Exception {
        assertThat(new Line(true, 1 << 16).newKeys()).isBetween(2, 8);
        Line again = new Line(true, 1 << 16);
        assertThat(again.carries(3_000)).isTrue();
        assertThat(again.carries(TlsRecords.SHORT_BYTES)).isFalse();
        assertThat(new Line(false, 1 << 16).carries(40_000)).as("with a session").isTrue();
        now += TimeUnit.MINUTES.toNanos(10);
        assertThat(new Line(true, 1 << 16).carries(40_000)).isTrue();
    }

    @Test
    void aLongRecordThatHeHasBegunBeforeIsNotRead() throws Exception {
        Line early = new Line(true, 1 << 16);
        early.client.writeOutbound(Unpooled.wrappedBuffer(new byte[10_000]));
        ByteBuf record = early.client.readOutbound();
        early.server.writeInbound(record.readBytes(9_000));
        assertThat(early.server.isOpen()).isTrue();
        var _ = new Line(true, 1 << 16).newKeys();
        assertThat(early.server.writeInbound(record)).isFalse();
    }

    @Test
    void aStrangerSendsFewRecords() {
        Line stranger = new Line(true, 1 << 16);
        Line known = new Line(false, 1 << 16);
        int carried = 0;
        while (carried < 1_000 && stranger.carries(1)) {
            carried++;
        }
        assertThat(carried).isBetween(200, TlsRecords.OF_STRANGER);
        for (int i = 0; i < 1_000; i++) {
            assertThat(known.carries(1)).isTrue();
        }
    }

    @Test
    void othersAreTouchedOnlyWhileHeHasEverNewAddresses() {
        ByteBuffer other = address(-1);
        assertThat(records.cuts(address(0))).as("named").isFalse();
        for (int i = 0; i < 100; i++) {
            assertThat(records.cuts(address(0))).as("named").isTrue();
        }
        assertThat(records.trusts(other)).isTrue();
        for (int i = 1; i < 100; i++) {
            var _ = records.cuts(address(i));
        }
        assertThat(records.trusts(other)).isFalse();
        now += TimeUnit.SECONDS.toNanos(1);
        assertThat(records.trusts(other)).isTrue();
    }

    private static ByteBuffer address(int number) {
        return ByteBuffer.allocate(4).putInt(0, number);
    }
}
