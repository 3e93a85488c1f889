package io.holdfast.grid;

import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.security.SecureRandom;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLContextSpi;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLServerSocket;
import javax.net.ssl.SSLServerSocketFactory;
import javax.net.ssl.SSLSessionContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;

/** The server socket that Ignite's discovery is given. It yields connections that the {@link GridListener} has accepted and secured with TLS. */
final class DiscoveryServerSocket extends SSLServerSocket {
    private static final int MOST_WAITING = 64;

    private final BlockingQueue<Socket> members = new LinkedBlockingQueue<>(MOST_WAITING);
    private final Closeable listener;

    private DiscoveryServerSocket(GridListener ports, int port) throws IOException {
        listener =
                ports.listen(
                        port,
                        member -> {
                            if (!members.offer(member)) {
                                GridListener.shut(member);
                            }
                        });
    }

    /** The listener's TLS, whose server sockets are of this class. */
    static SSLContext by(GridListener ports) {
        SSLContext tls = ports.tls();
        return new SSLContext(
                new Context(tls, new Factory(ports)), tls.getProvider(), tls.getProtocol()) {};
    }

    @Override
    public Socket accept() throws IOException {
        try {
            while (!isClosed()) {
                Socket member = members.poll(200, TimeUnit.MILLISECONDS);
                if (member != null) {
                    return member;
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        throw new SocketException("The grid is left");
    }

    @Override
    public void close() throws IOException {
        super.close();
        listener.close();
    }

    @Override
    public String[] getEnabledCipherSuites() {
        return new String[0];
    }

    @Override
    public String[] getSupportedCipherSuites() {
        return new String[0];
    }

    @Override
    public void setEnabledCipherSuites(String[] names) {}

    @Override
    public String[] getEnabledProtocols() {
        return new String[0];
    }

    @Override
    public String[] getSupportedProtocols() {
        return new String[0];
    }

    @Override
    public void setEnabledProtocols(String[] names) {}

    @Override
    public boolean getNeedClientAuth() {
        return true;
    }

    @Override
    public void setNeedClientAuth(boolean on) {}

    @Override
    public boolean getWantClientAuth() {
        return false;
    }

    @Override
    public void setWantClientAuth(boolean on) {}

    @Override
    public boolean getUseClientMode() {
        return false;
    }

    @Override
    public void setUseClientMode(boolean on) {}

    @Override
    public boolean getEnableSessionCreation() {
        return true;
    }

    @Override
    public void setEnableSessionCreation(boolean on) {}

    private static final class Factory extends SSLServerSocketFactory {
        private final GridListener ports;

        Factory(GridListener ports) {
            this.ports = ports;
        }

        @Override
        public ServerSocket createServerSocket(int port) throws IOException {
            return new DiscoveryServerSocket(ports, port);
        }

        @Override
        public ServerSocket createServerSocket(int port, int backlog) throws IOException {
            return createServerSocket(port);
        }

        @Override
        public ServerSocket createServerSocket(int port, int backlog, InetAddress host)
                throws IOException {
            return createServerSocket(port);
        }

        @Override
        public String[] getDefaultCipherSuites() {
            return new String[0];
        }

        @Override
        public String[] getSupportedCipherSuites() {
            return new String[0];
        }
    }

    private static final class Context extends SSLContextSpi {
        private final SSLContext tls;
        private final Factory servers;

        Context(SSLContext tls, Factory servers) {
            this.tls = tls;
            this.servers = servers;
        }

        @Override
        protected void engineInit(KeyManager[] keys, TrustManager[] trust, SecureRandom random) {}

        @Override
        protected SSLSocketFactory engineGetSocketFactory() {
            return tls.getSocketFactory();
        }

        @Override
        protected SSLServerSocketFactory engineGetServerSocketFactory() {
            return servers;
        }

        @Override
        protected SSLEngine engineCreateSSLEngine() {
            return tls.createSSLEngine();
        }

        @Override
        protected SSLEngine engineCreateSSLEngine(String host, int port) {
            return tls.createSSLEngine(host, port);
        }

        @Override
        protected SSLSessionContext engineGetServerSessionContext() {
            return tls.getServerSessionContext();
        }

        @Override
        protected SSLSessionContext engineGetClientSessionContext() {
            return tls.getClientSessionContext();
        }
    }
}
