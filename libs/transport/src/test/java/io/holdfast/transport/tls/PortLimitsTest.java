package io.holdfast.transport.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.stub.StreamObserver;
import io.holdfast.agent.proto.v1.DescribeReply;
import io.holdfast.agent.proto.v1.DescribeRequest;
import io.holdfast.agent.proto.v1.MediaAgentGrpc;
import io.holdfast.common.Waits;
import io.holdfast.standard.Endpoint;
import io.holdfast.transport.tls.HandshakeLimiter.Flood;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The limits of a gRPC port, on loopback. */
@Tag("slow")
class PortLimitsTest {
    private final TestPki pki = new TestPki();

    private static final class Empty extends MediaAgentGrpc.MediaAgentImplBase {
        @Override
        public void describe(DescribeRequest request, StreamObserver<DescribeReply> replies) {
            replies.onNext(DescribeReply.getDefaultInstance());
            replies.onCompleted();
        }
    }

    private GrpcServerHost serve() throws IOException {
        return GrpcServerHost.builder(pki.member(PeerIdentity.STORAGE_ROLE, "s1"))
                .listen(new InetSocketAddress("127.0.0.1", 0))
                .service(new Empty())
                .start();
    }

    /** A connection on which HTTP/2 could begin. */
    private Socket shakeHands(TlsMaterial peer, int port) throws IOException {
        SSLSocket socket = (SSLSocket) peer.sslContext(Set.of(PeerIdentity.STORAGE_ROLE))
                .getSocketFactory()
                .createSocket("127.0.0.1", port);
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setApplicationProtocols(new String[] {"h2"});
        socket.setSSLParameters(parameters);
        socket.startHandshake();
        socket.setSoTimeout(5_000);
        return socket;
    }

    /** Whether the server has said something, and not closed. */
    private static boolean isOpen(Socket socket) throws IOException {
        InputStream in = socket.getInputStream();
        socket.setSoTimeout(1_000);
        try {
            while (in.read() >= 0) {
                // its HTTP/2 settings
            }
            return false;
        } catch (SocketTimeoutException e) {
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    private void assertServes(GrpcServerHost host, String role, String id) {
        ManagedChannel channel = GrpcTls.channel(
                Endpoint.of("127.0.0.1", host.port()), pki.member(role, id), Set.of(PeerIdentity.STORAGE_ROLE));
        try {
            var _ = MediaAgentGrpc.newBlockingStub(channel)
                    .withWaitForReady()
                    .withDeadlineAfter(20, TimeUnit.SECONDS)
                    .describe(DescribeRequest.getDefaultInstance());
        } finally {
            channel.shutdownNow();
        }
    }

    @Test
    void aStolenCertificateOpensSoManyConnectionsAndTakesNobodyElses() throws Exception {
        TlsMaterial evil = pki.member(PeerIdentity.AGENT_ROLE, "evil");
        List<Socket> sockets = new ArrayList<>();
        try (GrpcServerHost host = serve()) {
            for (int i = 0; i < ConnectionLimiter.MAX_PER_AGENT; i++) {
                sockets.add(shakeHands(evil, host.port()));
                assertThat(sockets.getLast().getInputStream().read()).isNotNegative();
            }
            try (Socket tooMany = shakeHands(evil, host.port())) {
                assertThat(isOpen(tooMany)).isFalse();
            }
            assertThat(isOpen(sockets.getFirst())).isTrue();
            assertServes(host, PeerIdentity.AGENT_ROLE, "victim");
            assertServes(host, PeerIdentity.NODE_ROLE, "d1");
            sockets.removeFirst().close();
            assertServes(host, PeerIdentity.AGENT_ROLE, "evil");
        } finally {
            for (Socket socket : sockets) {
                socket.close();
            }
        }
    }

    @Test
    void silentStrangersKeepNobodyOut() throws Exception {
        List<Socket> sockets = new ArrayList<>();
        try (GrpcServerHost host = serve()) {
            for (int i = 0; i < 2 * ConnectionLimiter.MAX_PENDING; i++) {
                InetAddress from = InetAddress.ofLiteral("127.0.0." + (2 + i % 3));
                sockets.add(new Socket("127.0.0.1", host.port(), from, 0));
            }
            assertServes(host, PeerIdentity.NODE_ROLE, "d1");
        } finally {
            for (Socket socket : sockets) {
                socket.close();
            }
        }
    }

    private static byte[] hello(TlsMaterial peer) throws IOException {
        SSLEngine engine = peer.sslContext(Set.of(PeerIdentity.STORAGE_ROLE)).createSSLEngine();
        engine.setUseClientMode(true);
        ByteBuffer hello = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
        engine.wrap(ByteBuffer.allocate(0), hello);
        return Arrays.copyOf(hello.array(), hello.position());
    }

    /** The same bytes again and again cost him nothing, and the server a signature each. */
    @Test
    void cannedHellosAreAnsweredSeldomAndNamed() throws Exception {
        byte[] hello = hello(pki.member(PeerIdentity.AGENT_ROLE, "evil"));
        InetAddress thief = InetAddress.ofLiteral("127.0.0.2");
        try (GrpcServerHost host = serve()) {
            long began = System.nanoTime();
            int answered = 0;
            while (!HandshakeLimiter.floods().contains(new Flood(host.port(), "127.0.0.2", ""))) {
                answered += isAnswered(host.port(), thief, hello) ? 1 : 0;
            }
            double seconds = (System.nanoTime() - began) / 1e9;
            assertThat(answered)
                    .isBetween(
                            HandshakeLimiter.BURST / 2,
                            HandshakeLimiter.BURST + 1 + (int) (seconds * HandshakeLimiter.TOKENS_PER_SECOND));
            assertServes(host, PeerIdentity.AGENT_ROLE, "victim");
        }
    }

    private static boolean isAnswered(int port, InetAddress from, byte[] hello) throws IOException {
        try (Socket socket = new Socket("127.0.0.1", port, from, 0)) {
            socket.getOutputStream().write(hello);
            return socket.getInputStream().read() >= 0;
        } catch (SocketException reset) {
            return false;
        }
    }

    @Test
    void moreAgentsThanTheBurstGetInFromOneAddress() throws Exception {
        try (GrpcServerHost host = serve();
                var threads = Executors.newFixedThreadPool(16)) {
            List<Future<?>> agents = new ArrayList<>();
            for (int i = 0; i < 2 * HandshakeLimiter.BURST; i++) {
                String id = "a" + i;
                agents.add(threads.submit(() -> assertServes(host, PeerIdentity.AGENT_ROLE, id)));
            }
            for (Future<?> agent : agents) {
                agent.get();
            }
            assertThat(HandshakeLimiter.floods()).noneMatch(flood -> flood.port() == host.port());
        }
    }

    /** Each costs the server a thread and a look at the peer, and the peer next to nothing. */
    @Test
    void whoBeginsCallsOnlyToCancelThemIsCut() throws Exception {
        try (GrpcServerHost host = serve()) {
            ManagedChannel channel = GrpcTls.channel(
                    Endpoint.of("127.0.0.1", host.port()),
                    pki.member(PeerIdentity.AGENT_ROLE, "evil"),
                    Set.of(PeerIdentity.STORAGE_ROLE));
            try {
                var _ = MediaAgentGrpc.newBlockingStub(channel)
                        .withWaitForReady()
                        .describe(DescribeRequest.getDefaultInstance());
                Waits.await().until(() -> channel.getState(false) == ConnectivityState.READY);
                // Polling the state could miss the cut, since a pending call connects again.
                AtomicBoolean cut = new AtomicBoolean();
                channel.notifyWhenStateChanged(ConnectivityState.READY, () -> cut.set(true));
                for (int i = 0; i < 20 * GrpcTls.MAX_RESETS && !cut.get(); i++) {
                    var call = channel.newCall(MediaAgentGrpc.getQueryMethod(), CallOptions.DEFAULT);
                    call.start(new ClientCall.Listener<>() {}, new Metadata());
                    call.cancel("rapidly", null);
                }
                Waits.await(Duration.ofSeconds(10)).untilTrue(cut);
            } finally {
                channel.shutdownNow();
            }
        }
    }
}
