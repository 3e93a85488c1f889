package io.holdfast.node.server;

import io.holdfast.catalog.CatalogDatabase;
import io.holdfast.catalog.CatalogService;
import io.holdfast.catalog.PiecePresenceCheck;
import io.holdfast.common.BindAddressChooser;
import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.common.config.ConfigException;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.stores.CatalogLocation;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.CatalogResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.Site;
import io.holdfast.transport.epoch.EpochGuard;
import io.holdfast.transport.tls.GrpcServerHost;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the catalog of one node: the one that {@code node.yml} names, or else the first one that the cluster state places on this
 * node's host. The node opens an embedded database for that one while it runs, and writes the role into {@code node.yml}, where
 * {@code catalog move} and {@code catalog rebuild} look for it. A node serves one catalog, until it ends. Thread-safe.
 */
final class CatalogServer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(CatalogServer.class);
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(2);
    private static final Duration RETRY_DELAY = Duration.ofSeconds(30);

    private final NodeConfig config;
    private final TlsMaterial tls;
    private final EpochGuard guard;
    private final PiecePresenceCheck presenceCheck;
    private final SecurityAlarmSink alarms;
    private final Consumer<String> onFatal;
    private final CountDownLatch closed = new CountDownLatch(1);
    private @Nullable CatalogDatabase database;
    private @Nullable GrpcServerHost grpcServer;

    /** @param onFatal receives the reason why this process must exit */
    CatalogServer(
            NodeConfig config,
            TlsMaterial tls,
            EpochGuard guard,
            PiecePresenceCheck presenceCheck,
            SecurityAlarmSink alarms,
            Consumer<String> onFatal) {
        this.config = config;
        this.tls = tls;
        this.guard = guard;
        this.presenceCheck = presenceCheck;
        this.alarms = alarms;
        this.onFatal = onFatal;
    }

    /**
     * Serves the configured catalog, or starts watching the cluster state for an assignment.
     *
     * @return the database, if {@code node.yml} names one
     */
    Optional<CatalogDatabase> start(Supplier<ClusterState> clusterState) throws IOException {
        if (config.hasRole(NodeConfig.CATALOG_SERVER_ROLE)) {
            return serve(config.listen().catalog().orElseThrow());
        }
        if (config.site() != Site.WITNESS) {
            Thread.ofVirtual().name("catalog-watch").start(() -> awaitAssignment(clusterState));
        }
        return Optional.empty();
    }

    private void awaitAssignment(Supplier<ClusterState> clusterState) {
        Duration pause = POLL_INTERVAL;
        try {
            while (!closed.await(pause.toMillis(), TimeUnit.MILLISECONDS)) {
                try {
                    if (serveIfAssigned(StateQueries.of(clusterState.get()))) {
                        return;
                    }
                } catch (IOException | RuntimeException e) {
                    LOG.warn("Node {} cannot serve its catalog, and tries again: {}", config.node(), e.getMessage());
                    pause = RETRY_DELAY;
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Serves the catalog that the cluster state assigns to this node, and returns whether there is one. */
    private boolean serveIfAssigned(StateQueries queries) throws IOException {
        Optional<String> own =
                queries.state().mbr().flatMap(mbr -> mbr.node(config.node())).map(NodeAddress::host);
        for (CatalogResource catalog : queries.catalogs()) {
            Optional<Endpoint> here = queries.addressAt(catalog.address(), config.site())
                    .filter(at -> own.equals(Optional.of(at.host())));
            if (here.isPresent()) {
                if (serve(here.get().requirePort()).isPresent()) {
                    LOG.info("Node {} serves catalog {} at {} from now on", config.node(), catalog.name(), here.get());
                    saveAssignment(catalog.name(), here.get().requirePort());
                }
                return true;
            }
        }
        return false;
    }

    /** Writes the assignment to {@code node.yml}. If that fails, the node finds it in the cluster state after each start. */
    private void saveAssignment(String name, int port) {
        try {
            CatalogLocation.assign(config, name, port);
        } catch (IOException | ConfigException e) {
            LOG.warn(
                    "{} does not name catalog {}, which 'catalog move' and 'catalog rebuild' need: {}",
                    config.file(),
                    name,
                    e.getMessage());
        }
    }

    /** Opens and serves the database. Returns empty if this server is already closed. */
    private synchronized Optional<CatalogDatabase> serve(int port) throws IOException {
        if (closed.getCount() == 0) {
            return Optional.empty();
        }
        CatalogDatabase open = database == null ? CatalogLocation.open(config) : database;
        database = open;
        open.onBroken(why -> onFatal.accept("The catalog must be opened again: " + why));
        grpcServer = GrpcServerHost.builder(tls)
                .alarms(alarms)
                .listen(new InetSocketAddress(
                        BindAddressChooser.bindHost(config.listen().host()), port))
                .service(
                        new CatalogService(open, tls.identity().cluster(), guard, presenceCheck, alarms),
                        Set.of(PeerIdentity.NODE_ROLE, PeerIdentity.OPERATOR_ROLE))
                .start();
        return Optional.of(open);
    }

    @Override
    public synchronized void close() {
        closed.countDown();
        if (grpcServer != null) {
            grpcServer.close();
        }
        if (database != null) {
            database.close();
        }
    }
}
