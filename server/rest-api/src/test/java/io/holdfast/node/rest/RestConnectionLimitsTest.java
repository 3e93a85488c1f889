package io.holdfast.node.rest;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.common.Waits;
import io.holdfast.transport.tls.ConnectionLimiter;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.web.http.HttpConnectionLimiter;
import io.holdfast.web.http.TestListener;
import io.micronaut.http.netty.channel.ChannelPipelineCustomizer;
import io.micronaut.http.server.netty.NettyServerCustomizer.ChannelRole;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class RestConnectionLimitsTest {
    private final TestPki pki = new TestPki(FakeNodeApi.CLUSTER);
    private final TlsMaterial node = pki.of(PeerIdentity.NODE_ROLE, "l1");
    private final List<String> alarms = new CopyOnWriteArrayList<>();

    @AutoClose
    private final TestListener listener = new TestListener();

    /** Whether a request on a new connection, which stays open, is answered. */
    private static boolean isAnswered(Socket connection) throws IOException {
        try {
            connection
                    .getOutputStream()
                    .write("GET /health HTTP/1.1\r\nHost: x\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            return connection.getInputStream().read() >= 0;
        } catch (IOException e) {
            return false;
        }
    }

    private static Socket connect(TlsMaterial peer, int port) throws IOException {
        return peer.sslContext(Set.of(PeerIdentity.NODE_ROLE))
                .getSocketFactory()
                .createSocket("127.0.0.1", port);
    }

    private RestServer serve() throws IOException {
        return RestServer.start(
                "127.0.0.1",
                0,
                node,
                new FakeNodeApi("l1", "ACTIVE", true),
                (subject, kind, _) -> alarms.add(kind + " " + subject),
                (_, _) -> {},
                InstantSource.system(),
                PortalSessionResolver.NONE);
    }

    @Test
    void anAlarmNamesOnlyWhoHasProvenHisKey() throws Exception {
        TlsMaterial evil = pki.of(PeerIdentity.AGENT_ROLE, "evil");
        char[] password = {'x'};
        KeyStore copied = KeyStore.getInstance("PKCS12");
        copied.load(null, null);
        copied.setKeyEntry(
                "x",
                evil.key(),
                password,
                pki.of(PeerIdentity.AGENT_ROLE, "victim").chain().toArray(Certificate[]::new));
        KeyManagerFactory keys = KeyManagerFactory.getInstance("SunX509");
        keys.init(copied, password);
        SSLContext posing = SSLContext.getInstance("TLSv1.3");
        posing.init(
                keys.getKeyManagers(), new TrustManager[] {evil.trustManager(Set.of(PeerIdentity.NODE_ROLE))}, null);
        try (RestServer server = serve();
                Socket asVictim = posing.getSocketFactory().createSocket("127.0.0.1", server.port());
                Socket asHimself = connect(evil, server.port())) {
            assertThat(isAnswered(asVictim)).isFalse();
            assertThat(isAnswered(asHimself)).isFalse();
            assertThat(alarms).containsExactly("request " + evil.identity().uri());
        }
    }

    @Test
    void whatAnAgentSendsWithTheEndOfItsHandshakeIsNotRead() {
        assertThat(isReadWithTheHandshake(pki.of(PeerIdentity.OPERATOR_ROLE, "ada")))
                .isTrue();
        assertThat(isReadWithTheHandshake(pki.of(PeerIdentity.AGENT_ROLE, "evil")))
                .isFalse();
    }

    private boolean isReadWithTheHandshake(TlsMaterial peer) {
        SSLEngine engine = peer.sslContext(PeerIdentity.PRODUCTION_ROLES).createSSLEngine();
        engine.setUseClientMode(true);
        EmbeddedChannel client = new EmbeddedChannel(new SslHandler(engine));
        EmbeddedChannel server = stranger(new RestConnectionLimits((_, _, _) -> {}));
        var _ = client.writeAndFlush(Unpooled.copiedBuffer("GET / HTTP/1.1\r\n\r\n", StandardCharsets.US_ASCII));
        passAtOnce(client, server);
        passAtOnce(server, client);
        passAtOnce(client, server);
        client.finishAndReleaseAll();
        return server.releaseInbound();
    }

    private static void passAtOnce(EmbeddedChannel from, EmbeddedChannel to) {
        to.writeInbound(Unpooled.wrappedBuffer(from.outboundMessages().toArray(ByteBuf[]::new)));
        from.outboundMessages().clear();
    }

    @Test
    void aPeerHasSoManyConnectionsAndTakesNobodyElses() throws Exception {
        TlsMaterial ada = pki.of(PeerIdentity.OPERATOR_ROLE, "ada");
        List<Socket> open = new ArrayList<>();
        try (RestServer server = serve()) {
            for (int i = 0; i < HttpConnectionLimiter.MAX_CONNECTIONS_PER_PEER; i++) {
                open.add(connect(ada, server.port()));
                assertThat(isAnswered(open.getLast())).isTrue();
            }
            try (Socket tooMany = connect(ada, server.port());
                    Socket other = connect(pki.of(PeerIdentity.OPERATOR_ROLE, "bob"), server.port())) {
                assertThat(isAnswered(tooMany)).isFalse();
                assertThat(alarms).containsExactly("request " + ada.identity().uri());
                assertThat(isAnswered(other)).isTrue();
            }
            open.removeFirst().close();
            Waits.await().alias("the server sees that one is gone").until(() -> {
                try (Socket next = connect(ada, server.port())) {
                    return isAnswered(next);
                }
            });
        } finally {
            for (Socket socket : open) {
                socket.close();
            }
        }
    }

    @Test
    void whoDoesNotShakeHandsMakesWayForTheNext() {
        RestConnectionLimits connections = new RestConnectionLimits((_, _, _) -> {});
        List<EmbeddedChannel> silent = new ArrayList<>();
        for (int i = 0; i < ConnectionLimiter.MAX_PENDING; i++) {
            silent.add(stranger(connections, "10.0.0." + i % 2));
        }
        silent.add(stranger(connections, "10.0.0.2"));
        silent.add(stranger(connections, "10.0.0.3"));
        silent.forEach(EmbeddedChannel::runPendingTasks);
        assertThat(silent.subList(0, 2)).noneMatch(EmbeddedChannel::isOpen);
        assertThat(silent.subList(2, silent.size())).allMatch(EmbeddedChannel::isOpen);
    }

    private EmbeddedChannel stranger(RestConnectionLimits connections) {
        return stranger(connections, "10.0.0.1");
    }

    private EmbeddedChannel stranger(RestConnectionLimits connections, String address) {
        SSLEngine engine = node.sslContext(PeerIdentity.PRODUCTION_ROLES).createSSLEngine();
        engine.setUseClientMode(false);
        engine.setNeedClientAuth(true);
        EmbeddedChannel channel = listener.accept(address, new SslHandler(engine));
        channel.pipeline().addLast(ChannelPipelineCustomizer.HANDLER_HTTP_SERVER_CODEC, new HttpServerCodec());
        connections.specializeForChannel(channel, ChannelRole.CONNECTION).onInitialPipelineBuilt();
        return channel;
    }

    /** The JDK keeps a hello until its handshake is over, at 35 times its size. */
    @Test
    void manyLongHandshakesAreCutAndUsualOnesGoOn() {
        RestConnectionLimits connections = new RestConnectionLimits((_, _, _) -> {});
        List<EmbeddedChannel> begun = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            begun.add(stranger(connections));
            // A record of a handshake, but for its last byte.
            begun.getLast()
                    .writeInbound(Unpooled.buffer()
                            .writeMedium(0x160301)
                            .writeShort(16_000)
                            .writeZero(15_999));
        }
        assertThat(begun.subList(70, 100)).noneMatch(EmbeddedChannel::isOpen);
        assertThat(begun.subList(0, 60)).allMatch(EmbeddedChannel::isOpen);
        for (int i = 0; i < 10; i++) {
            EmbeddedChannel usual = stranger(connections);
            usual.writeInbound(
                    Unpooled.buffer().writeMedium(0x160301).writeShort(4_000).writeZero(3_999));
            assertThat(usual.isOpen()).isTrue();
        }
    }
}
