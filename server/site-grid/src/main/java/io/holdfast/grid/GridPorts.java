package io.holdfast.grid;

import io.holdfast.transport.tls.ConnectionLimiter;
import io.holdfast.transport.tls.HandshakeCostLimiter;
import io.holdfast.transport.tls.PeerIdentity;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The public ports of one Ignite node. Ignite cannot limit connections, so it listens on loopback, and this class relays those that
 * have passed a {@link ConnectionLimiter} and shown a member's certificate. Closing frees the ports even if the node hangs.
 * Thread-safe.
 */
final class GridPorts implements AutoCloseable {
    /** Where Ignite listens. It requires a member's certificate there, too. */
    static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    /** The limit on pending connections per port. Each takes a thread, and only a pool's few members need one. */
    static final int MAX_PENDING = 64;

    private static final int MAX_PER_MEMBER = 32;
    private static final int MAX_HANDSHAKE_SECONDS = 10;
    private static final Logger LOG = LoggerFactory.getLogger(GridPorts.class);

    private final String bindHost;
    private final SSLContext tls;
    private final Consumer<String> onFailure;
    private final Set<Closeable> sockets = ConcurrentHashMap.newKeySet();
    private volatile boolean closed;

    /** @param onFailure notified when a port accepts no more connections */
    GridPorts(String bindHost, SSLContext tls, Consumer<String> onFailure) {
        this.bindHost = bindHost;
        this.tls = tls;
        this.onFailure = onFailure;
    }

    /** Listens on a public port, and relays its connections to Ignite's port on {@link #LOOPBACK}. */
    void open(int port, int ignitePort) throws IOException {
        ServerSocket listener = track(new ServerSocket());
        listener.bind(new InetSocketAddress(bindHost, port), ConnectionLimiter.MAX_PENDING);
        startThread(() -> accept(listener, ignitePort));
    }

    private void accept(ServerSocket listener, int ignitePort) {
        try (ConnectionLimiter limiter = ConnectionLimiter.of(listener.getLocalSocketAddress(), MAX_PENDING)) {
            while (!closed) {
                Socket peer = track(listener.accept());
                ConnectionLimiter.Connection connection =
                        limiter.accept(peer.getRemoteSocketAddress(), () -> closeQuietly(peer));
                if (connection == null) {
                    closeQuietly(peer);
                } else {
                    startThread(() -> relay(peer, connection, ignitePort));
                }
            }
        } catch (IOException e) {
            onFailure.accept("port " + listener.getLocalPort() + ": " + e.getMessage());
        }
    }

    private void relay(Socket peer, ConnectionLimiter.Connection connection, int ignitePort) {
        Socket ignite = track(new Socket());
        // Closes the plain sockets, since closing one with TLS can block.
        Runnable end = () -> {
            closeQuietly(peer);
            closeQuietly(ignite);
        };
        try {
            SSLSocket outer = handshake(peer, connection);
            if (connection.authenticate(PeerIdentity.of(outer.getSession()), MAX_PER_MEMBER)) {
                ignite.connect(new InetSocketAddress(LOOPBACK, ignitePort));
                SSLSocket inner = withTls(ignite);
                inner.setSoTimeout(MAX_HANDSHAKE_SECONDS * 1_000);
                inner.startHandshake();
                inner.setSoTimeout(0);
                startThread(() -> {
                    copy(inner, outer);
                    end.run();
                });
                copy(outer, inner);
            }
        } catch (IOException e) {
            LOG.debug("The connection from {} is not relayed", peer.getRemoteSocketAddress(), e);
        } finally {
            end.run();
            connection.release();
        }
    }

    private SSLSocket handshake(Socket peer, ConnectionLimiter.Connection connection) throws IOException {
        CompletableFuture.delayedExecutor(MAX_HANDSHAKE_SECONDS, TimeUnit.SECONDS, Runnable::run)
                .execute(() -> {
                    if (!connection.isAuthenticated()) {
                        closeQuietly(peer);
                    }
                });
        SSLSocket socket = withTls(peer);
        socket.setUseClientMode(false);
        socket.setNeedClientAuth(true);
        HandshakeCostLimiter.handshake(socket, connection);
        return socket;
    }

    private SSLSocket withTls(Socket plain) throws IOException {
        plain.setTcpNoDelay(true);
        plain.setKeepAlive(true);
        return (SSLSocket) tls.getSocketFactory()
                .createSocket(plain, plain.getInetAddress().getHostAddress(), plain.getPort(), true);
    }

    private static void copy(Socket from, Socket to) {
        try {
            from.getInputStream().transferTo(to.getOutputStream());
        } catch (IOException e) {
            LOG.trace("A connection of the grid has ended", e);
        }
    }

    /** Uses a platform thread: the CPU time of a virtual one cannot be measured. */
    private static void startThread(Runnable task) {
        Thread.ofPlatform().name("grid-port").daemon().start(task);
    }

    private <T extends Closeable> T track(T socket) {
        sockets.add(socket);
        if (closed) {
            closeQuietly(socket);
        }
        return socket;
    }

    private void closeQuietly(Closeable socket) {
        sockets.remove(socket);
        try {
            socket.close();
        } catch (IOException e) {
            LOG.debug("A socket of the grid did not close", e);
        }
    }

    @Override
    public void close() {
        closed = true;
        sockets.forEach(this::closeQuietly);
    }
}
