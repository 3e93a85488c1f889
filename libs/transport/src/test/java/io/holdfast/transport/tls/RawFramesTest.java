package io.holdfast.transport.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.netty.util.internal.PlatformDependent;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.holdfast.agent.proto.v1.DescribeRequest;
import io.holdfast.agent.proto.v1.MediaAgentGrpc;
import io.holdfast.agent.proto.v1.PushRequest;
import io.holdfast.agent.proto.v1.ReadReply;
import io.holdfast.agent.proto.v1.ReadRequest;
import io.holdfast.agent.proto.v1.StorageGrpc;
import io.holdfast.standard.Endpoint;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A stolen agent, called or calling, sends frames of HTTP/2 that no gRPC would send. */
class RawFramesTest {
    private static final int HEADERS = 1;
    private static final int RESET = 3;
    private static final int SETTINGS = 4;
    private static final int PUSH_PROMISE = 5;
    private static final int PING = 6;
    private static final int GOAWAY = 7;
    private static final int WINDOW = 8;
    private static final int END_STREAM = 1;
    private static final int END_HEADERS = 4;
    private static final int FIRST_CALL = 3;
    private static final int PATIENCE_MILLIS = 60_000;

    private static final byte[] PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII);

    /** The headers of {@code GET /} by https, as HPACK has them. */
    private static final byte[] GET_ROOT = {(byte) 0x82, (byte) 0x87, (byte) 0x84};

    private final TestPki pki = new TestPki();
    private final List<SSLSocket> accepted = new ArrayList<>();
    private final Semaphore answered = new Semaphore(0);
    private final Semaphore cancelled = new Semaphore(0);
    private ServerSocket thief;
    private ManagedChannel channel;

    @BeforeEach
    void open() throws Exception {
        SSLContext tls = SSLContext.getInstance("TLSv1.3");
        tls.init(new KeyManager[] {pki.member(PeerIdentity.AGENT_ROLE, "evil").keyManager()}, null, null);
        thief = tls.getServerSocketFactory().createServerSocket(0, 5, InetAddress.ofLiteral("127.0.0.1"));
        thief.setSoTimeout(PATIENCE_MILLIS);
        channel = GrpcTls.channel(
                Endpoint.of("127.0.0.1", thief.getLocalPort()),
                pki.member(PeerIdentity.NODE_ROLE, "l1"),
                Set.of(PeerIdentity.AGENT_ROLE));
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
        var _ = MediaAgentGrpc.newFutureStub(channel).withWaitForReady().describe(DescribeRequest.getDefaultInstance());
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
        byte[][] promises = new byte[Http2StreamLimiter.MAX_STREAMS][];
        for (int i = 0; i < promises.length; i++) {
            promises[i] = frame(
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
        try (GrpcServerHost host = GrpcServerHost.builder(pki.member(PeerIdentity.STORAGE_ROLE, "s1"))
                        .listen(new InetSocketAddress("127.0.0.1", 0))
                        .service(new StorageGrpc.StorageImplBase() {})
                        .start();
                SSLSocket socket = calling(host.port())) {
            byte[] headers = headers(
                    ":method", "POST",
                    ":scheme", "https",
                    ":path", "/" + StorageGrpc.getPutMethod().getFullMethodName(),
                    "content-type", "application/grpc",
                    "te", "trailers");
            for (int i = 0; i < Http2StreamLimiter.MAX_STREAMS; i++) {
                socket.getOutputStream().write(frame(HEADERS, END_HEADERS, 1 + 2 * i, headers));
                readUntil(socket, HEADERS);
            }
            assertThat(bears(socket)).isTrue();
            byte[] oneMore = frame(HEADERS, END_HEADERS, 1 + 2 * Http2StreamLimiter.MAX_STREAMS, headers);
            assertThat(bears(socket, oneMore)).isFalse();
        }
    }

    /** A revoked agent is rejected in the same way. */
    @Test
    @Tag("slow")
    void aRejectedPeerIsReadOnlyForItsFirstBytes() throws IOException {
        try (GrpcServerHost host = GrpcServerHost.builder(pki.member(PeerIdentity.STORAGE_ROLE, "s1"))
                        .listen(new InetSocketAddress("127.0.0.1", 0))
                        .service(new StorageGrpc.StorageImplBase() {}, Set.of(PeerIdentity.NODE_ROLE))
                        .start();
                SSLSocket socket = calling(host.port())) {
            readUntil(socket, SETTINGS);
            readUntil(socket, SETTINGS); // the answer to ours
            ByteArrayOutputStream unknown = new ByteArrayOutputStream();
            for (int i = 0; i < 20; i++) {
                unknown.writeBytes(frame(99, 0, 0, new byte[16_000]));
            }
            assertThat(takes(socket, unknown.toByteArray())).isFalse();
        }
    }

    /** Netty and gRPC copy frames, small ones to the heap, and let go of them long before anybody reads the message. */
    @ParameterizedTest
    @ValueSource(ints = {1_000, 16_000})
    @Tag("slow")
    @SuppressWarnings("IdentityBinaryExpression") // each call sends
    void messagesThatNeverEndAreBoundedInFramesOfEverySize(int bytes) throws IOException {
        try (GrpcServerHost host = GrpcServerHost.builder(pki.member(PeerIdentity.STORAGE_ROLE, "s1"))
                        .listen(new InetSocketAddress("127.0.0.1", 0))
                        .service(new StorageGrpc.StorageImplBase() {})
                        .start();
                SSLSocket socket = calling(host.port())) {
            readUntil(socket, SETTINGS);
            readUntil(socket, SETTINGS); // the answer to ours
            socket.getOutputStream().write(frame(SETTINGS, 1, 0, new byte[0]));
            byte[] headers = headers(
                    ":method", "POST",
                    ":scheme", "https",
                    ":path", "/" + StorageGrpc.getHaveMethod().getFullMethodName(),
                    "content-type", "application/grpc",
                    "te", "trailers");
            byte[] prefix =
                    ByteBuffer.allocate(5).put((byte) 0).putInt(8_000_000).array();
            long kept = 0;
            for (int call = 1; kept <= InboundBufferLimiter.PeerUsage.MAX_BYTES; call += 2) {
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

    /** Netty's map of them takes milliseconds to fill when he chooses their numbers. */
    @Test
    void longSettingsEndTheConnectionWhoeverHasDialled() throws IOException {
        ByteBuffer colliding = ByteBuffer.allocate(2_730 * 6);
        for (int i = 0; colliding.hasRemaining(); i++) {
            colliding.putShort((short) (16 + i / 8 + 8_192 * (i % 8))).putInt(1);
        }
        byte[] settings = frame(SETTINGS, 0, 0, colliding.array());
        assertThat(bears(called(), settings)).isFalse();
        try (GrpcServerHost host = storage(0, 0);
                SSLSocket socket = calling(host.port())) {
            assertThat(bears(socket, settings)).isFalse();
        }
    }

    /** A storage that answers each read at once, whether there is room or not. */
    private GrpcServerHost storage(int messages, int bytes) throws IOException {
        ReadReply reply = ReadReply.newBuilder()
                .addFrames(ByteString.copyFrom(new byte[bytes]))
                .build();
        return GrpcServerHost.builder(pki.member(PeerIdentity.STORAGE_ROLE, "s1"))
                .listen(new InetSocketAddress("127.0.0.1", 0))
                .service(new StorageGrpc.StorageImplBase() {
                    @Override
                    public StreamObserver<ReadRequest> read(StreamObserver<ReadReply> replies) {
                        ((ServerCallStreamObserver<ReadReply>) replies).setOnCancelHandler(cancelled::release);
                        for (int i = 0; i < messages; i++) {
                            replies.onNext(reply);
                        }
                        answered.release();
                        return new StreamObserver<>() {
                            @Override
                            public void onNext(ReadRequest request) {}

                            @Override
                            public void onError(Throwable why) {}

                            @Override
                            public void onCompleted() {}
                        };
                    }
                })
                .start();
    }

    private static byte[] read(int call) {
        return frame(
                HEADERS,
                END_HEADERS,
                call,
                headers(
                        ":method", "POST",
                        ":scheme", "https",
                        ":path", "/" + StorageGrpc.getReadMethod().getFullMethodName(),
                        "content-type", "application/grpc",
                        "te", "trailers"));
    }

    private static byte[] window(int stream, int bytes) {
        return frame(WINDOW, 0, stream, ByteBuffer.allocate(4).putInt(bytes).array());
    }

    private static void await(Semaphore event) throws InterruptedException {
        assertThat(event.tryAcquire(PATIENCE_MILLIS, TimeUnit.MILLISECONDS)).isTrue();
    }

    private static long directBytes() {
        // Which of them counts Netty's depends on the JVM's options.
        return Math.max(
                PlatformDependent.usedDirectMemory(),
                ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
                        .mapToLong(BufferPoolMXBean::getMemoryUsed)
                        .sum());
    }

    /** HTTP/2 lets go of a stream when its reset has been written, and he says when that is. */
    @Test
    @Tag("slow")
    void answersOfCallsThatAreOverDoNotWaitForOneWhoReadsNothing() throws Exception {
        try (GrpcServerHost host = storage(1, 7 << 20);
                SSLSocket socket = calling(host.port())) {
            socket.setReceiveBufferSize(64 << 10);
            OutputStream out = socket.getOutputStream();
            out.write(read(1));
            out.write(window(0, 1 << 30));
            out.write(window(1, 1 << 30));
            await(answered); // which fills the line
            long before = directBytes();
            for (int call = 3; call < 80; call += 2) {
                out.write(read(call));
                await(answered);
                // A fault, which ends the call. One is none if the line had room for the call's first window.
                out.write(window(call, Integer.MAX_VALUE));
                out.write(window(call, Integer.MAX_VALUE));
                await(cancelled);
            }
            assertThat(directBytes() - before).isLessThan(100_000_000);
            assertThat(bears(socket)).as("a line that was only stalled goes on").isTrue();
        }
    }

    /** Netty's pool keeps room for 32 of a size while one of them is in use, and for no other size. */
    @Test
    @Tag("slow")
    void oneFrameInManyKeepsNoRoomForTheOthers() throws IOException {
        try (GrpcServerHost host = storage(0, 0);
                SSLSocket socket = calling(host.port())) {
            readUntil(socket, SETTINGS);
            readUntil(socket, SETTINGS); // the answer to ours
            OutputStream out = socket.getOutputStream();
            out.write(frame(SETTINGS, 1, 0, new byte[0]));
            out.write(endless(1));
            long before = directBytes();
            int call = 3;
            for (int bytes : new int[] {1_025, 1_537, 2_049, 3_073, 4_097, 6_145, 16_000}) {
                int first = call;
                for (; call < first + 2 * 12; call += 2) {
                    ByteArrayOutputStream frames = new ByteArrayOutputStream();
                    frames.writeBytes(endless(call));
                    for (int i = 1; frames.size() < 1_900_000; i++) {
                        frames.writeBytes(frame(0, 0, i % 32 == 0 ? 1 : call, new byte[bytes]));
                    }
                    assertThat(takes(socket, frames.toByteArray())).isTrue();
                }
                for (int over = first; over < call; over += 2) {
                    assertThat(takes(socket, frame(RESET, 0, over, new byte[4])))
                            .isTrue();
                }
            }
            assertThat(directBytes() - before).isLessThan(60_000_000);
        }
    }

    /** A call whose request begins, and will have 8 MB. */
    private static byte[] endless(int call) {
        ByteArrayOutputStream frames = new ByteArrayOutputStream();
        frames.writeBytes(read(call));
        frames.writeBytes(frame(
                0,
                0,
                call,
                ByteBuffer.allocate(5).put((byte) 0).putInt(8_000_000).array()));
        return frames.toByteArray();
    }

    /** gRPC is done with such a call, and tells HTTP/2 nothing. */
    @Test
    void anOrderThatIsAnsweredAndNotReadDoesNotWait() throws IOException {
        SSLSocket socket = called();
        var _ = MediaAgentGrpc.newFutureStub(channel)
                .push(PushRequest.newBuilder()
                        .setArchive(ByteString.copyFrom(new byte[512 << 10]))
                        .build());
        readUntil(socket, HEADERS);
        byte[] refusal = headers(":status", "200", "content-type", "application/grpc", "grpc-status", "14");
        socket.getOutputStream().write(frame(HEADERS, END_HEADERS | END_STREAM, FIRST_CALL + 2, refusal));
        readUntil(socket, RESET);
        assertThat(bears(socket)).isTrue();
    }

    /** Each message that waits takes some hundred bytes of heap, however short it is. */
    @ParameterizedTest
    @CsvSource({"30, 7000000", "60000, 1"})
    @Tag("slow")
    void whatWaitsForHisWindowIsBounded(int messages, int bytes) throws Exception {
        try (GrpcServerHost host = storage(messages, bytes);
                SSLSocket socket = calling(host.port())) {
            socket.getOutputStream().write(frame(SETTINGS, 0, 0, new byte[] {0, 4, 0, 0, 0, 0})); // no window
            socket.getOutputStream().write(read(1));
            socket.setSoTimeout(20_000); // before a ping would find him silent
            assertThatThrownBy(() -> readUntil(socket, PING))
                    .isInstanceOf(IOException.class)
                    .isNotInstanceOf(SocketTimeoutException.class);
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
        SSLSocket socket = (SSLSocket) pki.member(PeerIdentity.AGENT_ROLE, "evil")
                .sslContext(Set.of(PeerIdentity.STORAGE_ROLE))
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
        byte[] goAway =
                frame(GOAWAY, 0, 0, ByteBuffer.allocate(8).putInt(FIRST_CALL).array());
        for (int i = 0; i < BoundedTlsNegotiator.MAX_CONNECTIONS_TO_AGENT + 2; i++) {
            assertThat(bears(called(), goAway)).isTrue();
        }
        assertThat(bears(accepted.getFirst())).isFalse();
        assertThat(bears(accepted.getLast())).isTrue();
    }
}
