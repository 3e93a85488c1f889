package io.holdfast.chaos.feature;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;

/** A mail relay on the loopback address that accepts everything, and keeps nothing. */
final class MailSink implements AutoCloseable {
    private final ServerSocket listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());

    MailSink() throws IOException {
        Thread.ofVirtual().start(() -> {
            while (!listener.isClosed()) {
                try (Socket sender = listener.accept()) {
                    converse(sender);
                } catch (IOException _) {
                    // The sender was killed, or the test has ended.
                }
            }
        });
    }

    private static void converse(Socket sender) throws IOException {
        var in = new BufferedReader(new InputStreamReader(sender.getInputStream(), UTF_8));
        var out = new PrintStream(sender.getOutputStream(), true, UTF_8);
        out.print("220 sink\r\n");
        boolean inMessage = false;
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            if (!inMessage || line.equals(".")) {
                inMessage = line.equals("DATA");
                out.print(inMessage ? "354 go on\r\n" : "250 ok\r\n");
            }
        }
    }

    String address() {
        return "127.0.0.1:" + listener.getLocalPort();
    }

    @Override
    public void close() throws IOException {
        listener.close();
    }
}
