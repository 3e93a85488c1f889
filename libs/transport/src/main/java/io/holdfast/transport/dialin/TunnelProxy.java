package io.holdfast.transport.dialin;

import io.grpc.HttpConnectProxiedSocketAddress;
import io.grpc.ProxiedSocketAddress;
import io.holdfast.transport.wire.RpcErrors;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A loopback HTTP CONNECT proxy to attached roaming agents, so that a node can call them over ordinary channels. It exposes no
 * more to local users than an agent's open port would, since the agent requires a client certificate.
 */
public final class TunnelProxy implements AutoCloseable {
    private static final Pattern CONNECT_PATTERN = Pattern.compile("CONNECT ([0-9a-f-]{36}):");
    private static final int MAX_REQUEST_BYTES = 1024;
    private static final int REQUEST_TIMEOUT_MILLIS = 5_000;

    private final DialInService dialInService;
    private final Predicate<String> isRefused;
    private final ServerSocket listener;

    /**
     * Listens on a free port.
     *
     * @param isRefused whether the agent with a client id is barred from attaching
     */
    public TunnelProxy(DialInService dialInService, Predicate<String> isRefused) throws IOException {
        this.isRefused = isRefused;
        this.dialInService = dialInService;
        this.listener = new ServerSocket(0, 1024, InetAddress.getLoopbackAddress());
        Thread.ofVirtual().name("tunnel-proxy").start(this::accept);
    }

    /** The address by which gRPC reaches a client's agent. */
    public ProxiedSocketAddress addressOf(UUID client) {
        return HttpConnectProxiedSocketAddress.newBuilder()
                .setProxyAddress(listener.getLocalSocketAddress())
                .setTargetAddress(InetSocketAddress.createUnresolved(client.toString(), 1))
                .build();
    }

    private void accept() {
        while (!listener.isClosed()) {
            try {
                Socket caller = listener.accept();
                Thread.ofVirtual().name("tunnel").start(() -> serve(caller));
            } catch (IOException e) {
                // The listener is closed, or file descriptors are temporarily exhausted.
                LockSupport.parkNanos(100_000_000);
            }
        }
    }

    private void serve(Socket caller) {
        try (caller) {
            caller.setSoTimeout(REQUEST_TIMEOUT_MILLIS);
            Matcher request = CONNECT_PATTERN.matcher(readRequestHead(caller.getInputStream()));
            caller.setSoTimeout(0);
            String client = request.lookingAt() ? request.group(1) : "";
            Optional<DialInService.Tunnel> tunnel = dialInService.open(client, caller);
            try {
                caller.getOutputStream()
                        .write(("HTTP/1.1 " + (tunnel.isPresent() ? "200 OK" : failureStatus(client)) + "\r\n\r\n")
                                .getBytes(StandardCharsets.US_ASCII));
            } finally {
                tunnel.ifPresent(DialInService.Tunnel::run);
            }
        } catch (IOException e) {
            // The caller has given up.
        }
    }

    private String failureStatus(String client) {
        return isRefused.test(client) ? "403 " + RpcErrors.ROAMING_REFUSED : "503 " + RpcErrors.ROAMING_DISCONNECTED;
    }

    private static String readRequestHead(InputStream in) throws IOException {
        StringBuilder head = new StringBuilder();
        while (head.indexOf("\r\n\r\n", head.length() - 4) < 0) {
            int next = in.read();
            if (next < 0 || head.length() == MAX_REQUEST_BYTES) {
                throw new IOException("Not a CONNECT request");
            }
            head.append((char) next);
        }
        return head.toString();
    }

    @Override
    public void close() throws IOException {
        listener.close();
    }
}
