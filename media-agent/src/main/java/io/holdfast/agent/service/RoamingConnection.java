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

    private static final Duration WATCH = Duration.ofSeconds(2);

    /** A longer gap between two checks means that the machine has slept. */
    private static final Duration SLEPT = Duration.ofSeconds(20);

    private final Path serversFile;
    private final AgentDialer dialer;
    private final Thread watcher = Thread.ofVirtual().name("network-watch").unstarted(this::watch);
    private final Runnable cutOthers;
    private List<Endpoint> saved;

    /** The local addresses from which the nodes are reached. */
    private volatile Set<InetAddress> sources = Set.of();

    /**
     * @param port the agent's loopback port
     * @param closeStorageChannels run before redialling, since the connections to storages are then dead too
     */
    RoamingConnection(AgentConfig config, TlsMaterial tls, int port, Runnable cutOthers)
            throws IOException {
        this.cutOthers = cutOthers;
        this.serversFile = config.dataDir().resolve("servers");
        this.saved = load();
        this.dialer = new AgentDialer(tls, AgentConfig.loopback(port), this::follow);
        Files.writeString(config.portFile(), port + "\n");
        dialer.dial(Stream.concat(config.servers().stream(), saved.stream()).toList());
        watcher.start();
    }

    private List<Endpoint> load() {
        try {
            return Files.readAllLines(serversFile).stream().map(Endpoint::parse).toList();
        } catch (IOException | FormatException e) {
            return List.of(); // the configured nodes send the list again
        }
    }

    private synchronized void follow(List<Endpoint> servers) {
        sources =
                servers.stream().flatMap(RoamingConnection::sourceFor).collect(Collectors.toSet());
        if (!servers.equals(saved)) {
            save(servers);
        }
        dialer.dial(servers); // last: it may interrupt this thread
    }

    private void save(List<Endpoint> servers) {
        String lines = servers.stream().map(one -> one + "\n").collect(Collectors.joining());
        try {
            DurableFile.write(serversFile, lines.getBytes(StandardCharsets.UTF_8));
            saved = servers;
        } catch (IOException e) {
            log.warn("cannot save the nodes' addresses in {}: {}", serversFile, e.getMessage());
        }
    }

    /** Looks up the source address in the routing table, without sending a packet. */
    private static Stream<InetAddress> sourceFor(Endpoint server) {
        try (DatagramSocket probe = new DatagramSocket()) {
            probe.connect(new InetSocketAddress(server.host(), server.requirePort()));
            return Stream.of(probe.getLocalAddress());
        } catch (IOException | RuntimeException e) {
            return Stream.empty();
        }
    }

    private void watch() {
        try {
            while (true) {
                // The wall clock, because the monotonic one stands still during a sleep.
                long before = System.currentTimeMillis();
                Thread.sleep(WATCH);
                if (System.currentTimeMillis() - before > SLEPT.toMillis()
                        || sources.stream().anyMatch(RoamingConnection::isGone)) {
                    log.info("this machine has slept or lost its address, so it connects again");
                    sources = Set.of();
                    cutOthers.run();
                    dialer.redial();
                }
            }
        } catch (InterruptedException e) {
            // Closed.
        }
    }

    private static boolean isGone(InetAddress own) {
        try {
            return !own.isLoopbackAddress()
                    && !own.isAnyLocalAddress()
                    && NetworkInterface.getByInetAddress(own) == null;
        } catch (SocketException e) {
            return false;
        }
    }

    @Override
    public void close() {
        watcher.interrupt();
        dialer.close();
    }
}
