package io.holdfast.objectstore;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Stands before a server, and does to each next request what a test has lined up. One request a connection. */
final class FaultProxy implements AutoCloseable {
    private static final Pattern LENGTH = Pattern.compile("(?im)^content-length: *([0-9]+)");

    /** Answers a request, given a way to ask the server. Bytes are as ISO 8859-1 has them. */
    interface Fault {
        String answer(String request, UnaryOperator<String> server);
    }

    final Deque<Fault> next = new ConcurrentLinkedDeque<>();
    private final ServerSocket socket = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final int server;

    FaultProxy(int server) throws IOException {
        this.server = server;
        Thread.ofPlatform().daemon().start(this::serve);
    }

    int port() {
        return socket.getLocalPort();
    }

    static Fault error(int status, String code) {
        String body = "<Error><Code>" + code + "</Code><Message>the-keys-id</Message></Error>";
        return (_, _) -> "HTTP/1.1 %d X\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s"
                .formatted(status, body.length(), body);
    }

    private void serve() {
        while (!socket.isClosed()) {
            try (Socket client = socket.accept()) {
                String head = head(client.getInputStream());
                if (head.contains("100-continue")) {
                    client.getOutputStream().write("HTTP/1.1 100 Continue\r\n\r\n".getBytes(ISO_8859_1));
                }
                Matcher length = LENGTH.matcher(head);
                byte[] body = client.getInputStream().readNBytes(length.find() ? Integer.parseInt(length.group(1)) : 0);
                String request = head.replaceAll("(?im)^(expect|connection):.*\r\n", "")
                                .replaceFirst("\r\n", "\r\nConnection: close\r\n")
                        + new String(body, ISO_8859_1);
                Fault fault = next.poll();
                String answer = fault == null ? ask(request) : fault.answer(request, this::ask);
                client.getOutputStream().write(answer.getBytes(ISO_8859_1));
            } catch (IOException e) {
                // The client has gone, or the test is over.
            }
        }
    }

    private static String head(InputStream in) throws IOException {
        ByteArrayOutputStream head = new ByteArrayOutputStream();
        while (!head.toString(ISO_8859_1).endsWith("\r\n\r\n")) {
            int next = in.read();
            if (next < 0) {
                throw new EOFException();
            }
            head.write(next);
        }
        return head.toString(ISO_8859_1);
    }

    private String ask(String request) {
        try (Socket to = new Socket("127.0.0.1", server)) {
            to.getOutputStream().write(request.getBytes(ISO_8859_1));
            return new String(to.getInputStream().readAllBytes(), ISO_8859_1);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
