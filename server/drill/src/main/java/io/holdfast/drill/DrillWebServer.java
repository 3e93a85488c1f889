package io.holdfast.drill;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/** The drill's application: a process that answers each HTTP request with the content of one file. It ends with the drill. */
public final class DrillWebServer {
    private DrillWebServer() {}

    /** @param args the host, the port, the file, and the drill's process id */
    public static void main(String[] args) throws IOException {
        var _ = ProcessHandle.of(Long.parseLong(args[3])).orElseThrow().onExit().thenRun(() -> System.exit(0));
        try (ServerSocket server = new ServerSocket(Integer.parseInt(args[1]), 0, InetAddress.getByName(args[0]))) {
            while (!server.isClosed()) {
                try (Socket client = server.accept()) {
                    new BufferedReader(new InputStreamReader(client.getInputStream(), StandardCharsets.ISO_8859_1))
                            .lines()
                            .takeWhile(header -> !header.isEmpty())
                            .forEach(_ -> {});
                    byte[] page = Files.readAllBytes(Path.of(args[2]));
                    client.getOutputStream().write("HTTP/1.0 200 OK\r\n\r\n".getBytes(StandardCharsets.ISO_8859_1));
                    client.getOutputStream().write(page);
                }
            }
        }
    }
}
