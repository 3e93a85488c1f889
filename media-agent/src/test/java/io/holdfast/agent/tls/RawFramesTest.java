package io.holdfast.agent.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.grpc.ManagedChannel;
import io.holdfast.agent.proto.v1.DescribeRequest;
import io.holdfast.agent.proto.v1.MediaAgentGrpc;
import io.holdfast.agent.proto.v1.StorageGrpc;
import io.holdfast.standard.Endpoint;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A stolen agent, called or calling, sends frames of HTTP/2 that no gRPC would send. */
class RawFramesTest {
    private static final int HEADERS = 1;
    private static final int RESET = 3;
    private static final int SETTINGS = 4;
    private static final int PUSH_PROMISE = 5;
    private static final int PING = 6;
    private static final int GOAWAY = 7;
    private static final int END_HEADERS = 4;
    private static final int FIRST_CALL = 3;
    private static final int PATIENCE_MILLIS = 60_000;

    private static final byte[] PREFACE =
            "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII);

    /** The headers of {@code GET /} by https, as HPACK has them. */
    private static final byte[] GET_ROOT = {(byte) 0x82, (byte) 0x87, (byte) 0x84};

    private final TestPki pki = new TestPki();
    private final List<SSLSocket> accepted = new ArrayList<>();
    private ServerSocket thief;
    private ManagedChannel channel;

    @BeforeEach
    void open() throws Exception {
        SSLContext tls = SSLContext.getInstance("TLSv1.3");
        tls.init(
                new KeyManager[] {pki.member(PeerIdentity.AGENT, "evil").keyManager()}, null, null);
        thief =
                tls.getServerSocketFactory()
                        .createServerSocket(0, 5, InetAddress.ofLiteral("127.0.0.1"));
        thief.setSoTimeout(PATIENCE_MILLIS);
        channel =
                GrpcTls.channel(
                        Endpoint.of("127.0.0.1", thief.getLocalPort()),
                        pki.member(PeerIdentity.NODE, "l1"),
                        Set.of(PeerIdentity.AGENT));
    }

    @AfterEach
    void close() throws IOException {
        channel.shutdownNow();
        for (SSLSocket socket : accepted) {
            socket.close();
        }
        thief.close();
    }

    /** A new connection with one call, whose settings the thief never acknowledges. */
    private SSLSocket called() throws IOException {
        var _ =
                MediaAgentGrpc.newFutureStub(channel)
                        .withWaitForReady()
                        .describe(DescribeRequest.getDefaultInstance());
        SSLSocket socket = (SSLSocket) thief.accept();
        accepted.add(socket);
        socket.setSoTimeout(PATIENCE_MILLIS);
        socket.setTcpNoDelay(true);
        socket.setHandshakeApplicationProtocolSelector((_, _) -> "h2");
        socket.getInputStream().skipNBytes(PREFACE.length);
        socket.getOutputStream().write(frame(SETTINGS, 0, 0, new byte[0]));
        readUntil(socket, HEADERS);
        return socket;
    }

    private static byte[] frame(int type, int flags, int stream, byte[] content) {
        return ByteBuffer.allocate(9 + content.length)
                .putInt(content.length << 8 | type)
                .put((byte) flags)
                .putInt(stream)
                .put(content)
                .array();
    }

    private static void readUntil(SSLSocket socket, int type) throws IOException {
        DataInputStream in = new DataInputStream(socket.getInputStream());
        int head;
        do {
            head = in.readInt();
            in.skipNBytes(5L + (head >>> 8));
        } while ((head & 0xff) != type);
    }

    /** Whether the other end still answers, after it has read these frames. */
    private static boolean bears(SSLSocket socket, byte[]... frames) throws IOException {
        try {
            for (byte[] frame : frames) {
                socket.getOutputStream().write(frame);
            }
            // The answer to the first may have been on its way when the connection was cut.
            for (int i = 0; i < 3; i++) {
                socket.getOutputStream().write(frame(PING, 0, 0, new byte[8]));
                readUntil(socket, PING);
            }
            return true;
        } catch (SocketTimeoutException e) {
            throw e;
        } catch (IOException cut) {
            return false;
        }
    }

    @Test
    void itCannotOpenStreamsWithoutEnd() throws IOException {
        SSLSocket socket = called();
        byte[][] promises = new byte[BoundedStreams.MOST][];
        for (int i = 0; i < promises.length; i++) {
            promises[i] =
                    frame(
                            PUSH_PROMISE,
                            END_HEADERS,
                            FIRST_CALL,
                            ByteBuffer.allocate(7).putInt(2 + 2 * i).put(GET_ROOT).array());
        }
        assertThat(bears(socket)).isTrue();
        assertThat(bears(socket, promises)).isFalse();
    }

    /** A caller that is gRPC would end each call when it is refused. */
    @Test
    void refusedCallsThatItLeavesOpenEndTheConnection() throws IOException {
        try (GrpcServerHost host =
                        GrpcServerHost.builder(pki.member(PeerIdentity.STORAGE, "s1"))
                                .listen(new InetSocketAddress("127.0.0.1", 0))
                                .service(new StorageGrpc.StorageImplBase() {})
                                .start();
                SSLSocket socket = calling(host.port())) {
            byte[] headers =
                    headers(
                            ":method", "POST",
                            ":scheme", "https",
                            ":path", "/" + StorageGrpc.getPutMethod().getFullMethodName(),
                            "content-type", "application/grpc",
                            "te", "trailers");
            for (int i = 0; i < BoundedStreams.MOST; i++) {
                socket.getOutputStream().write(frame(HEADERS, END_HEADERS, 1 + 2 * i, headers));
                readUntil(socket, HEADERS);
            }
            assertThat(bears(socket)).isTrue();
            byte[] oneMore = frame(HEADERS, END_HEADERS, 1 + 2 * BoundedStreams.MOST, headers);
            assertThat(bears(socket, oneMore)).isFalse();
        }
    }

    /** He ends each call before a bound on memory counts. */
    @Test
    @Tag("slow")
    void bytesOneByOneForACallThatIsOverAreReadSlowly() throws IOException {
        try (GrpcServerHost host =
                        GrpcServerHost.builder(pki.member(PeerIdentity.STORAGE, "s1"))
                                .listen(new InetSocketAddress("127.0.0.1", 0))
                                .service(new StorageGrpc.StorageImplBase() {})
                                .start();
                SSLSocket socket = calling(host.port())) {
            byte[] headers =
                    headers(
                            ":method", "POST",
                            ":scheme", "https",
                            ":path", "/no/Such",
                            "content-type", "application/grpc",
                            "te", "trailers");
            socket.getOutputStream().write(frame(SETTINGS, 1, 0, new byte[0])); // for the window
            ByteArrayOutputStream crumbs = new ByteArrayOutputStream();
            for (int call = 1; call < 8; call += 2) {
                crumbs.writeBytes(frame(HEADERS, END_HEADERS, call, headers));
                for (int i = 0; i < Crumbs.A_SECOND; i++) {
                    crumbs.writeBytes(frame(0, 0, call, new byte[1]));
                }
                crumbs.writeBytes(frame(RESET, 0, call, new byte[4]));
            }
            long began = System.nanoTime();
            assertThat(bears(socket, crumbs.toByteArray())).isTrue();
            // No machine is too slow for this.
            assertThat(Duration.ofNanos(System.nanoTime() - began))
                    .isGreaterThan(Duration.ofMillis(2_500));
        }
    }

    /** Netty and gRPC copy frames, small ones to the heap, and let go of them long before anybody reads the message. */
    @ParameterizedTest
    @ValueSource(ints = {1_000, 16_000})
    @Tag("slow")
    void messagesThatNeverEndAreBoundedInFramesOfEverySize(int bytes) throws IOException {
        try (GrpcServerHost host =
                        GrpcServerHost.builder(pki.member(PeerIdentity.STORAGE, "s1"))
                                .listen(new InetSocketAddress("127.0.0.1", 0))
                                .service(new StorageGrpc.StorageImplBase() {})
                                .start();
                SSLSocket socket = calling(host.port())) {
            readUntil(socket, SETTINGS);
            readUntil(socket, SETTINGS); // the answer to ours
            socket.getOutputStream().write(frame(SETTINGS, 1, 0, new byte[0]));
            byte[] headers =
                    headers(
                            ":method", "POST",
                            ":scheme", "https",
                            ":path", "/" + StorageGrpc.getHaveMethod().getFullMethodName(),
                            "content-type", "application/grpc",
                            "te", "trailers");
            byte[] prefix = ByteBuffer.allocate(5).put((byte) 0).putInt(8_000_000).array();
            long kept = 0;
            for (int call = 1; kept <= FrameBuffers.Kept.MAX_BYTES; call += 2) {
                socket.getOutputStream().write(frame(HEADERS, END_HEADERS, call, headers));
                socket.getOutputStream().write(frame(0, 0, call, prefix));
                ByteArrayOutputStream half = new ByteArrayOutputStream();
                while (half.size() < 3_000_000) {
                    half.writeBytes(frame(0, 0, call, new byte[bytes]));
                }
                if (!takes(socket, half.toByteArray()) || !takes(socket, half.toByteArray())) {
                    assertThat(kept).as("before it was cut").isGreaterThan(30_000_000);
                    return;
                }
                kept += 6_000_000;
            }
            fail("The server keeps " + kept + " bytes");
        }
    }

    /** As {@link #bears}, for more often than a server lets itself be pinged. */
    private static boolean takes(SSLSocket socket, byte[] frames) throws IOException {
        try {
            socket.getOutputStream().write(frames);
            socket.getOutputStream().write(frame(SETTINGS, 0, 0, new byte[0]));
            readUntil(socket, SETTINGS);
            return true;
        } catch (SocketTimeoutException e) {
            throw e;
        } catch (IOException cut) {
            return false;
        }
    }

    private SSLSocket calling(int port) throws IOException {
        SSLSocket socket =
                (SSLSocket)
                        pki.member(PeerIdentity.AGENT, "evil")
                                .sslContext(Set.of(PeerIdentity.STORAGE))
                                .getSocketFactory()
                                .createSocket("127.0.0.1", port);
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setApplicationProtocols(new String[] {"h2"});
        socket.setSSLParameters(parameters);
        socket.setSoTimeout(PATIENCE_MILLIS);
        socket.setTcpNoDelay(true);
        socket.getOutputStream().write(PREFACE);
        socket.getOutputStream().write(frame(SETTINGS, 0, 0, new byte[0]));
        return socket;
    }

    /** Short names and values in turn, as literals of HPACK. */
    private static byte[] headers(String... words) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        for (int i = 0; i < words.length; i++) {
            if (i % 2 == 0) {
                out.write(0);
            }
            out.write(words[i].length());
            out.writeBytes(words[i].getBytes(StandardCharsets.US_ASCII));
        }
        return out.toByteArray();
    }

    @Test
    void connectionsThatItSendsAwayAndKeepsOpenAreCut() throws IOException {
        byte[] goAway = frame(GOAWAY, 0, 0, ByteBuffer.allocate(8).putInt(FIRST_CALL).array());
        for (int i = 0; i < BoundedNegotiator.MOST_TO_AGENT + 2; i++) {
            assertThat(bears(called(), goAway)).isTrue();
        }
        assertThat(bears(accepted.getFirst())).isFalse();
        assertThat(bears(accepted.getLast())).isTrue();
    }
}
