package io.holdfast.agent.service;

import io.holdfast.agent.config.AgentConfig;
import io.holdfast.common.DurableFile;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.FormatException;
import io.holdfast.transport.dialin.AgentDialer;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Connects a roaming agent to the nodes: remembers where they are, and dials again after a sleep or a change of address. */
final class RoamingConnection implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(RoamingConnection.class);

    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(2);

    /** A longer gap between two checks means that the machine has slept. */
    private static final Duration SLEEP_THRESHOLD = Duration.ofSeconds(20);

    private final Path serversFile;
    private final AgentDialer dialer;
    private final Thread networkWatcher =
            Thread.ofVirtual().name("network-watch").unstarted(this::watchNetwork);
    private final Runnable closeStorageChannels;
    private List<Endpoint> savedServers;

    /** The local addresses from which the nodes are reached. */
    private volatile Set<InetAddress> sourceAddresses = Set.of();

    /**
     * @param port the agent's loopback port
     * @param closeStorageChannels run before redialling, since the connections to storages are then dead too
     */
    RoamingConnection(AgentConfig config, TlsMaterial tls, int port, Runnable closeStorageChannels) throws IOException {
        this.closeStorageChannels = closeStorageChannels;
        this.serversFile = config.dataDir().resolve("servers");
        this.savedServers = loadServers();
        this.dialer = new AgentDialer(tls, AgentConfig.loopback(port), this::updateServers);
        Files.writeString(config.portFile(), port + "\n");
        dialer.dial(
                Stream.concat(config.servers().stream(), savedServers.stream()).toList());
        networkWatcher.start();
    }

    private List<Endpoint> loadServers() {
        try {
            return Files.readAllLines(serversFile).stream().map(Endpoint::parse).toList();
        } catch (IOException | FormatException e) {
            return List.of(); // the configured nodes send the list again
        }
    }

    private synchronized void updateServers(List<Endpoint> servers) {
        sourceAddresses =
                servers.stream().flatMap(RoamingConnection::sourceAddressFor).collect(Collectors.toSet());
        if (!servers.equals(savedServers)) {
            saveServers(servers);
        }
        dialer.dial(servers); // last: it may interrupt this thread
    }

    private void saveServers(List<Endpoint> servers) {
        String lines = servers.stream().map(one -> one + "\n").collect(Collectors.joining());
        try {
            DurableFile.write(serversFile, lines.getBytes(StandardCharsets.UTF_8));
            savedServers = servers;
        } catch (IOException e) {
            log.warn("cannot save the nodes' addresses in {}: {}", serversFile, e.getMessage());
        }
    }

    /** Looks up the source address in the routing table, without sending a packet. */
    private static Stream<InetAddress> sourceAddressFor(Endpoint server) {
        try (DatagramSocket probe = new DatagramSocket()) {
            probe.connect(new InetSocketAddress(server.host(), server.requirePort()));
            return Stream.of(probe.getLocalAddress());
        } catch (IOException | RuntimeException e) {
            return Stream.empty();
        }
    }

    private void watchNetwork() {
        try {
            while (true) {
                // The wall clock, because the monotonic one stands still during a sleep.
                long before = System.currentTimeMillis();
                Thread.sleep(CHECK_INTERVAL);
                if (System.currentTimeMillis() - before > SLEEP_THRESHOLD.toMillis()
                        || sourceAddresses.stream().anyMatch(RoamingConnection::isUnassigned)) {
                    log.info("this machine has slept or lost its address, so it connects again");
                    sourceAddresses = Set.of();
                    closeStorageChannels.run();
                    dialer.redial();
                }
            }
        } catch (InterruptedException e) {
            // Closed.
        }
    }

    private static boolean isUnassigned(InetAddress localAddress) {
        try {
            return !localAddress.isLoopbackAddress()
                    && !localAddress.isAnyLocalAddress()
                    && NetworkInterface.getByInetAddress(localAddress) == null;
        } catch (SocketException e) {
            return false;
        }
    }

    @Override
    public void close() {
        networkWatcher.interrupt();
        dialer.close();
    }
}
