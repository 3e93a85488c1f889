package io.holdfast.web.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.rest.TestPki;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslHandler;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The JDK's TLS at both ends. {@code ConsoleAuthFilterTest} has a real port. */
class TlsRecordLimiterTest {
    private static final TlsMaterial NODE = new TestPki(new UUID(1, 1)).of(PeerIdentity.NODE_ROLE, "l1");
    private static final SSLContext TLS = NODE.sslContext(Set.of(PeerIdentity.NODE_ROLE));

    @AutoClose
    private final TestListener listener = new TestListener();

    /** All come from one address. */
    private final class Line {
        private final EmbeddedChannel client = new EmbeddedChannel(tls(true));
        private final EmbeddedChannel server = listener.accept("10.0.0.1", tls(false));
        private final int step;

        /** @param step bytes that the server reads at once */
        Line(boolean stranger, int step) {
            this.step = step;
            TlsRecordLimiter.install(server);
            if (!stranger) {
                HttpConnectionLimiter.authenticate(server, "ada");
            }
            for (int i = 0; i < 3; i++) {
                carry();
            }
        }

        private static SslHandler tls(boolean client) {
            SSLEngine engine = TLS.createSSLEngine();
            engine.setUseClientMode(client);
            return new SslHandler(engine);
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
            assertThat(line.carries(1) && line.carries(40_000))
                    .as("by %d", step)
                    .isTrue();
        }
    }

    @Test
    void whoAsksForNewKeysIsCut() throws Exception {
        assertThat(new Line(true, 1 << 16).newKeys()).isBetween(2, 8);
        assertThat(new Line(false, 1 << 16).newKeys()).as("with a session").isBetween(2, 8);
    }

    @Test
    void anAddressDeepInDebtIsReadOnlyWithASession() {
        Line stranger = new Line(true, 1 << 16);
        Line known = new Line(false, 1 << 16);
        HttpConnectionLimiter.connectionOf(stranger.server).chargeCpu(TimeUnit.HOURS.toNanos(1));
        assertThat(stranger.carries(1)).isFalse();
        assertThat(known.carries(1)).isTrue();
    }

    @Test
    void aStrangerSendsFewRecords() {
        Line stranger = new Line(true, 1 << 16);
        Line known = new Line(false, 1 << 16);
        int carried = 0;
        while (carried < 1_000 && stranger.carries(1)) {
            carried++;
        }
        assertThat(carried).isBetween(200, TlsRecordLimiter.MAX_ANONYMOUS_RECORDS);
        for (int i = 0; i < 1_000; i++) {
            assertThat(known.carries(1)).isTrue();
        }
    }
}
