package io.holdfast.grid;

import java.io.IOException;
import java.lang.reflect.Field;
import java.net.Socket;
import java.security.SecureRandom;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLContextSpi;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLServerSocketFactory;
import javax.net.ssl.SSLSessionContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import org.apache.ignite.internal.util.nio.GridNioServer;
import org.apache.ignite.internal.util.nio.GridNioSession;
import org.apache.ignite.spi.communication.tcp.TcpCommunicationSpi;
import org.apache.ignite.spi.communication.tcp.internal.GridNioServerWrapper;
import org.slf4j.LoggerFactory;

/**
 * Bounds the connections that have not said who they are: at each port, the oldest make way for the newest. Ignite gives each
 * a thread, or buffers, and has no limit of its own. Thread-safe.
 */
final class Strangers {
    static final int MOST = 32;

    /** Closing takes a while. With so many at it, new ones are not let in at all. */
    private static final int MOST_CLOSING = 3 * MOST;

    /** Each is closed once: every call would queue another message. */
    private final Set<GridNioSession> closing =
            Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

    private final Deque<Socket> unknown = new ConcurrentLinkedDeque<>();
    private final TcpCommunicationSpi communication;
    private final Field server;

    Strangers(TcpCommunicationSpi communication) {
        this.communication = communication;
        try {
            server = TcpCommunicationSpi.class.getDeclaredField("nioSrvWrapper");
            server.setAccessible(true);
        } catch (NoSuchFieldException e) {
            throw new IllegalStateException("This Ignite keeps its connections elsewhere", e);
        }
    }

    /** At the port where members find each other, on the connection's own thread. Who is no member is closed afterwards. */
    void greet(Socket socket) {
        unknown.add(socket);
        Socket oldest = unknown.size() > MOST ? unknown.poll() : null;
        if (oldest != null) {
            close(oldest);
        }
        try {
            ((SSLSocket) socket).setEnabledProtocols(new String[] {"TLSv1.3"});
            ((SSLSocket) socket).startHandshake();
        } catch (IOException refused) {
            close(socket);
        } finally {
            unknown.remove(socket);
        }
    }

    private static void close(Socket socket) {
        try {
            socket.close();
        } catch (IOException e) {
            LoggerFactory.getLogger(Strangers.class).debug("A stranger was gone already", e);
        }
    }

    @SuppressWarnings("deprecation") // there is no other way to its connections
    private void makeWay() {
        try {
            GridNioServer<?> nio =
                    server.get(communication) instanceof GridNioServerWrapper wrapper
                            ? wrapper.nio()
                            : null;
            if (nio != null) {
                List<? extends GridNioSession> open =
                        nio.sessions().stream()
                                .filter(s ->
                                        s.accepted()
                                                && s.meta(TcpCommunicationSpi.CONN_IDX_META)
                                                        == null)
                                .sorted(
                                        Comparator.comparingLong(GridNioSession::createTime)
                                                .reversed())
                                .toList();
                open.stream().skip(MOST).filter(closing::add).forEach(GridNioSession::close);
                if (open.size() > MOST + MOST_CLOSING) {
                    // Ignite ends a connection at once for which it gets no engine.
                    throw new IllegalArgumentException("Too many strangers are being closed");
                }
            }
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }

    /** The same TLS, of nothing older than 1.3. Each connection to the port of questions asks it for an engine: then room is made. */
    SSLContext around(SSLContext tls) {
        SSLContextSpi spi =
                new SSLContextSpi() {
                    @Override
                    protected void engineInit(
                            KeyManager[] keys, TrustManager[] trust, SecureRandom random) {}

                    @Override
                    protected SSLSocketFactory engineGetSocketFactory() {
                        return tls.getSocketFactory();
                    }

                    @Override
                    protected SSLServerSocketFactory engineGetServerSocketFactory() {
                        return tls.getServerSocketFactory();
                    }

                    @Override
                    protected SSLEngine engineCreateSSLEngine() {
                        makeWay();
                        SSLEngine engine = tls.createSSLEngine();
                        engine.setEnabledProtocols(new String[] {tls.getProtocol()});
                        return engine;
                    }

                    @Override
                    protected SSLEngine engineCreateSSLEngine(String host, int port) {
                        return engineCreateSSLEngine();
                    }

                    @Override
                    protected SSLSessionContext engineGetServerSessionContext() {
                        return tls.getServerSessionContext();
                    }

                    @Override
                    protected SSLSessionContext engineGetClientSessionContext() {
                        return tls.getClientSessionContext();
                    }
                };
        return new SSLContext(spi, tls.getProvider(), tls.getProtocol()) {};
    }
}
