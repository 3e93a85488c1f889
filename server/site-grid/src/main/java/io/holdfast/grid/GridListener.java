package io.holdfast.grid;

import io.holdfast.common.BindAddressChooser;
import io.holdfast.transport.tls.ConnectionLimiter;
import java.io.ByteArrayInputStream;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Predicate;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Listens on behalf of one Ignite node, which has no ports of its own. Connections from non-member addresses are closed
 * immediately. Others do their handshake here, under a {@link ConnectionLimiter}, and are passed on only if the
 * {@link GridPeerVerifier} accepts them. Thread-safe.
 */
final class GridListener implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(GridListener.class);
    private static final String[] PROTOCOLS = {"TLSv1.3"};
    private static final int BACKLOG = 1_024;
    private static final int HANDSHAKE_MILLIS = 10_000;
    private static final long TELL_NANOS = Duration.ofMinutes(1).toNanos();

    private final SSLContext tls;
    private final String host;
    private final Predicate<InetAddress> ofMember;
    private final Set<ServerSocket> ports = ConcurrentHashMap.newKeySet();

    /** The plain sockets: closing one of those never waits. */
    private final Set<Socket> open = ConcurrentHashMap.newKeySet();

    private volatile boolean closed;

    /** The other end is there, and has ended the connection during the handshake. */
    static final class Refused extends IOException {
        private static final long serialVersionUID = 1;

        Refused(InetAddress own, IOException cause) {
            super(
                    "it does not shake hands with this member, which comes from "
                            + own.getHostAddress()
                            + " ("
                            + cause.getMessage()
                            + ")",
                    cause);
        }
    }

    /** @param host under which the others reach this member */
    GridListener(SSLContext tls, String host, Predicate<InetAddress> ofMember) {
        this.tls = tls;
        this.host = BindAddressChooser.host(host);
        this.ofMember = ofMember;
    }

    SSLContext tls() {
        return tls;
    }

    /** Where it listens, and from where it dials. */
    String host() {
        return host;
    }

    /** @param members is given each member's connection, on that connection's own thread */
    Closeable listen(int port, Consumer<SSLSocket> members) throws IOException {
        ServerSocket server = new ServerSocket(port, BACKLOG, InetAddress.getByName(host));
        ports.add(server);
        if (closed) {
            server.close();
            throw new SocketException("The grid is left");
        }
        Thread.ofPlatform()
                .name("grid-" + port)
                .daemon()
                .start(() -> {
                    try (var limiter =
                            ConnectionLimiter.of(
                                    server.getLocalSocketAddress(),
                                    ConnectionLimiter.MAX_PENDING)) {
                        accept(server, limiter, members);
                    }
                });
        return server;
    }

    private void accept(
            ServerSocket server, ConnectionLimiter limiter, Consumer<SSLSocket> members) {
        long told = System.nanoTime() - TELL_NANOS;
        while (!server.isClosed()) {
            try {
                Socket socket = server.accept();
                if (ofMember.test(socket.getInetAddress())) {
                    var connection =
                            limiter.accept(socket.getRemoteSocketAddress(), () -> drop(socket));
                    if (connection == null) {
                        drop(socket);
                        continue;
                    }

                    hold(socket);
                    Thread.startVirtualThread(() -> greet(socket, connection, members));
                    continue;
                }
                drop(socket);
                if (System.nanoTime() - told >= TELL_NANOS) {
                    told = System.nanoTime();
                    LOG.warn(
                            "Refused {} at port {} of the pool's grid: no member's host has that address."
                                    + " If it is a member, see docs/ports.md. This is logged once a minute at most",
                            socket.getInetAddress().getHostAddress(),
                            server.getLocalPort());
                }
            } catch (IOException e) {
                LOG.debug("Nothing was accepted", e);
                LockSupport.parkNanos(Duration.ofMillis(100).toNanos());
            }
        }
    }

    private void greet(
            Socket plain, ConnectionLimiter.Connection connection, Consumer<SSLSocket> members) {
        SSLSocket socket;
        try {
            plain.setTcpNoDelay(true);
            plain.setSoTimeout(HANDSHAKE_MILLIS);
            // A peer that says nothing gets no buffers.
            var first = new ByteArrayInputStream(plain.getInputStream().readNBytes(1));
            socket = (SSLSocket) tls.getSocketFactory().createSocket(plain, first, true);
            socket.setEnabledProtocols(PROTOCOLS);
            socket.setNeedClientAuth(true);
            socket.startHandshake();
            socket.setSoTimeout(0);
            var _ =
                    connection.authenticate(
                            "member at " + plain.getInetAddress().getHostAddress(),
                            ConnectionLimiter.MAX_PENDING);
        } catch (IOException | RuntimeException refused) {
            drop(plain);
            return;
        } finally {
            connection.release();
        }
        open.removeIf(Socket::isClosed);
        members.accept(socket);
    }

    /** A connection to a member, from this one's own address. Its reads wait {@code millis} at most. */
    SSLSocket dial(String other, int port, int millis) throws IOException {
        Socket plain = new Socket();
        open.removeIf(Socket::isClosed);
        hold(plain);
        try {
            plain.bind(new InetSocketAddress(host, 0));
            plain.connect(new InetSocketAddress(other, port), millis);
            plain.setTcpNoDelay(true);
            plain.setSoTimeout(millis);
            var socket = (SSLSocket) tls.getSocketFactory().createSocket(plain, other, port, true);
            socket.setEnabledProtocols(PROTOCOLS);
            InetAddress own = plain.getLocalAddress();
            try {
                socket.startHandshake();
            } catch (SSLException | SocketException e) {
                throw new Refused(own, e);
            }
            return socket;
        } catch (IOException e) {
            drop(plain);
            throw e;
        }
    }

    private void hold(Socket socket) {
        open.add(socket);
        if (closed) {
            drop(socket);
        }
    }

    private void drop(Socket socket) {
        open.remove(socket);
        shut(socket);
    }

    static void shut(Closeable socket) {
        try {
            socket.close();
        } catch (IOException e) {
            LOG.trace("It was gone already", e);
        }
    }

    /** Frees the ports and ends all that came in or was dialled here, whatever state Ignite is in. */
    @Override
    public void close() {
        closed = true;
        ports.forEach(GridListener::shut);
        open.forEach(this::drop);
    }
}
