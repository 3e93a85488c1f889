package io.holdfast.transport.tls;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Test;

class GrpcLogBridgeTest {
    private static final int SETTINGS = 4;
    private static final int WINDOW_UPDATE = 8;

    private static void frame(DataOutputStream out, int type, int stream, byte[] body) throws IOException {
        out.writeInt(body.length << 8 | type);
        out.writeByte(0);
        out.writeInt(stream);
        out.write(body);
    }

    /** One refusal for each connection, or for each call, would fill a disk. */
    @Test
    void badFramesDoNotFillTheLog() throws Exception {
        TestPki pki = new TestPki();
        TlsMaterial evil = pki.member(PeerIdentity.AGENT_ROLE, "evil");
        ByteArrayOutputStream said = new ByteArrayOutputStream();
        PrintStream before = System.err;
        System.setErr(new PrintStream(said, true, StandardCharsets.UTF_8));
        try (GrpcServerHost host = GrpcServerHost.builder(pki.member(PeerIdentity.STORAGE_ROLE, "s1"))
                .listen(new InetSocketAddress("127.0.0.1", 0))
                .start()) {
            for (int i = 0; i < 60; i++) {
                try (SSLSocket socket = (SSLSocket) evil.sslContext(Set.of(PeerIdentity.STORAGE_ROLE))
                        .getSocketFactory()
                        .createSocket("127.0.0.1", host.port())) {
                    SSLParameters parameters = socket.getSSLParameters();
                    parameters.setApplicationProtocols(new String[] {"h2"});
                    socket.setSSLParameters(parameters);
                    DataOutputStream out = new DataOutputStream(socket.getOutputStream());
                    out.writeBytes("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
                    frame(out, SETTINGS, 0, new byte[0]);
                    frame(out, WINDOW_UPDATE, 0, new byte[4]);
                    while (socket.getInputStream().read() >= 0) {
                        // until it is cut
                    }
                } catch (IOException e) {
                    // cut
                }
            }
        } finally {
            System.setErr(before);
        }
        assertThat(said.toString(StandardCharsets.UTF_8))
                .contains("delta 0")
                .hasSizeLessThan(40 * RefusalLogger.MAX_CHARS);
    }

    @Test
    void aFailureIsALine() {
        List<String> lines = new ArrayList<>();
        GrpcLogBridge log = new GrpcLogBridge(lines::add);
        LogRecord failed = new LogRecord(Level.SEVERE, "Exception while executing runnable");
        failed.setThrown(new IllegalStateException("broken"));
        log.publish(failed);
        log.publish(new LogRecord(Level.FINE, "never told"));
        assertThat(lines)
                .singleElement()
                .asString()
                .startsWith("gRPC: Exception while executing runnable: ")
                .contains("broken at io.holdfast.transport.tls.GrpcLogBridgeTest");
    }
}
