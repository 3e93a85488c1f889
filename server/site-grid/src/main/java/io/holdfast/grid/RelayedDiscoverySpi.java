package io.holdfast.grid;

import io.holdfast.storage.grid.ComputeGrid;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import javax.net.ssl.SSLServerSocketFactory;
import org.apache.ignite.lang.IgniteProductVersion;
import org.apache.ignite.spi.IgniteSpiException;
import org.apache.ignite.spi.communication.tcp.TcpCommunicationSpi;
import org.apache.ignite.spi.discovery.tcp.TcpDiscoverySpi;
import org.jspecify.annotations.Nullable;

/**
 * Puts both of Ignite's ports behind {@link GridPorts}. It does so for the communication SPI, too, because Ignite refuses a
 * member with another class for that, and the previous release uses the plain one.
 */
final class RelayedDiscoverySpi extends TcpDiscoverySpi {
    private static final int COMMUNICATION_PORT = ComputeGrid.PORT + 1;
    private static final String COMMUNICATION_PREFIX = TcpCommunicationSpi.class.getSimpleName() + ".";

    private final GridPorts ports;
    private final GridAddress address;
    private final Supplier<List<String>> joinable;

    /** @param joinable the hosts of the members to join, in the order in which they are tried */
    RelayedDiscoverySpi(GridPorts ports, GridAddress address, Supplier<List<String>> joinable) {
        this.ports = ports;
        this.address = address;
        this.joinable = joinable;
        // Members look up each other's external addresses under this SPI name, so it must stay as
        // in the previous release.
        setName("IgniteConfigFactory$1");
    }

    /** Keeps the order, which Ignite would shuffle, so that all members choose the same of two grids. */
    @Override
    protected Collection<InetSocketAddress> resolvedAddresses() {
        return joinable.get().stream()
                .map(other -> new InetSocketAddress(other, ComputeGrid.PORT))
                .toList();
    }

    /** Opens the public port for communication, and announces it in place of the one on loopback. */
    @Override
    public void setNodeAttributes(Map<String, Object> attributes, IgniteProductVersion version) {
        Map<String, Object> announced = new HashMap<>(attributes);
        Object bound = announced.put(COMMUNICATION_PREFIX + TcpCommunicationSpi.ATTR_PORT, COMMUNICATION_PORT);
        Map.of(
                        TcpCommunicationSpi.ATTR_ADDRS, List.of(address.local().getHostAddress()),
                        TcpCommunicationSpi.ATTR_HOST_NAMES, List.of(),
                        TcpCommunicationSpi.ATTR_EXT_ADDRS, List.of(address.external(COMMUNICATION_PORT)))
                .forEach((name, values) -> announced.put(COMMUNICATION_PREFIX + name, new ArrayList<>(values)));
        try {
            ports.open(COMMUNICATION_PORT, (Integer) Objects.requireNonNull(bound));
        } catch (IOException e) {
            throw new IgniteSpiException(e);
        }
        super.setNodeAttributes(announced, version);
    }

    @Override
    public void spiStart(@Nullable String instanceName) {
        initializeImpl();
        sslSrvSockFactory = new LoopbackSockets(sslSrvSockFactory);
        super.spiStart(instanceName);
    }

    /** Binds a free port on loopback, and opens the requested one as its relay. */
    private final class LoopbackSockets extends SSLServerSocketFactory {
        private final SSLServerSocketFactory tls;

        LoopbackSockets(SSLServerSocketFactory tls) {
            this.tls = tls;
        }

        @Override
        public ServerSocket createServerSocket(int port) throws IOException {
            ServerSocket socket = tls.createServerSocket(0, 0, GridPorts.LOOPBACK);
            try {
                ports.open(port, socket.getLocalPort());
                return socket;
            } catch (IOException e) {
                socket.close();
                throw e;
            }
        }

        @Override
        public ServerSocket createServerSocket(int port, int backlog) throws IOException {
            return createServerSocket(port);
        }

        @Override
        public ServerSocket createServerSocket(int port, int backlog, InetAddress address) throws IOException {
            return createServerSocket(port);
        }

        @Override
        public String[] getDefaultCipherSuites() {
            return tls.getDefaultCipherSuites();
        }

        @Override
        public String[] getSupportedCipherSuites() {
            return tls.getSupportedCipherSuites();
        }
    }
}
