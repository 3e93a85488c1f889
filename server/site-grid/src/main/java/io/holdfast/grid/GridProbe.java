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
 * @param own the address to connect from
 */
record GridProbe(SSLContext tls, String own) {
    private static final int CONNECT_MILLIS = 2_000;
    private static final int HANDSHAKE_MILLIS = 5_000;

    /** In TLS 1.3 a refusal of the client's certificate follows the handshake. */
    private static final int REFUSAL_MILLIS = 300;

    /** Returns, in order, the hosts that accept this member at both ports. Blocks. */
    List<String> open(Collection<String> hosts) {
        List<CompletableFuture<List<String>>> probes =
                hosts.stream()
                        .map(host ->
                                CompletableFuture.supplyAsync(
                                        () -> isOpen(host) ? List.of(host) : List.<String>of(),
                                        Thread::startVirtualThread))
                        .toList();
        return probes.stream().flatMap(probe -> probe.join().stream()).toList();
    }

    private boolean isOpen(String host) {
        return letsIn(host, ComputeGrid.PORT) && letsIn(host, ComputeGrid.PORT + 1);
    }

    private boolean letsIn(String host, int port) {
        try (SSLSocket socket = (SSLSocket) tls.getSocketFactory().createSocket()) {
            socket.bind(new InetSocketAddress(own, 0));
            socket.connect(new InetSocketAddress(host, port), CONNECT_MILLIS);
            socket.setSoTimeout(HANDSHAKE_MILLIS);
            socket.startHandshake();
            socket.setSoTimeout(REFUSAL_MILLIS);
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
