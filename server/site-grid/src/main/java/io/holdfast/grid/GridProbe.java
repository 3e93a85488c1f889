package io.holdfast.grid;

import io.holdfast.storage.grid.ComputeGrid;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;

/**
 * Finds the members whose grid this one could join. Ignite gives up its start when one address refuses its certificate, and stalls
 * a whole grid for a node that reaches only the first port.
 *
 * @param localAddress the address to connect from
 */
record GridProbe(SSLContext tls, String localAddress) {
    private static final int CONNECT_TIMEOUT_MILLIS = 2_000;
    private static final int HANDSHAKE_TIMEOUT_MILLIS = 5_000;

    /** In TLS 1.3 a refusal of the client's certificate follows the handshake. */
    private static final int REFUSAL_WAIT_MILLIS = 300;

    /** Returns, in order, the hosts that accept this member at both ports. Blocks. */
    List<String> joinableHosts(Collection<String> hosts) {
        List<CompletableFuture<List<String>>> probes = hosts.stream()
                .map(host -> CompletableFuture.supplyAsync(
                        () -> isJoinable(host) ? List.of(host) : List.<String>of(), Thread::startVirtualThread))
                .toList();
        return probes.stream().flatMap(probe -> probe.join().stream()).toList();
    }

    private boolean isJoinable(String host) {
        return acceptsConnection(host, ComputeGrid.PORT) && acceptsConnection(host, ComputeGrid.PORT + 1);
    }

    private boolean acceptsConnection(String host, int port) {
        try (SSLSocket socket = (SSLSocket) tls.getSocketFactory().createSocket()) {
            socket.bind(new InetSocketAddress(localAddress, 0));
            socket.connect(new InetSocketAddress(host, port), CONNECT_TIMEOUT_MILLIS);
            socket.setSoTimeout(HANDSHAKE_TIMEOUT_MILLIS);
            socket.startHandshake();
            socket.setSoTimeout(REFUSAL_WAIT_MILLIS);
            try {
                return socket.getInputStream().read() >= 0;
            } catch (SocketTimeoutException waitsForUs) {
                return true;
            }
        } catch (IOException e) {
            return false;
        }
    }
}
