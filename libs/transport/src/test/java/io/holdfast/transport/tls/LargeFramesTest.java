package io.holdfast.transport.tls;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiators;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import java.io.DataInputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

class LargeFramesTest {
    @Test
    void theFirstCallAnnouncesThem() throws Exception {
        Server server = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                .protocolNegotiator(LargeFrames.addTo(InternalProtocolNegotiators.serverPlaintext()))
                .build()
                .start();
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.getPort())) {
            socket.setSoTimeout(30_000);
            socket.getOutputStream().write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(US_ASCII));
            // Empty SETTINGS, then the HEADERS of "POST /".
            socket.getOutputStream().write(HexFormat.of().parseHex("000000040000000000" + "000003010400000001838684"));
            DataInputStream in = new DataInputStream(socket.getInputStream());
            String settings = "";
            while (settings.length() != 12) {
                int lengthAndType = in.readInt();
                in.skipNBytes(5);
                byte[] payload = in.readNBytes(lengthAndType >>> 8);
                settings = (byte) lengthAndType == 4 ? HexFormat.of().formatHex(payload) : "";
            }

            assertThat(settings).as("SETTINGS_MAX_FRAME_SIZE").isEqualTo("000500040000");
        } finally {
            server.shutdownNow();
        }
    }

    @Test
    void onlyAFastLinkGetsAQueueThatHoldsThem() {
        long second = 1_000_000_000;

        assertThat(LargeFrames.queueFor(50_000_000, second).low()).isEqualTo(LargeFrames.BYTES);
        assertThat(LargeFrames.queueFor(1_000_000, second).high()).isEqualTo(64 << 10);
        assertThat(LargeFrames.queueFor(50_000_000, 60 * second).high()).isEqualTo(64 << 10);
    }
}
