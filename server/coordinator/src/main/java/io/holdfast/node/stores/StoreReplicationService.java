package io.holdfast.node.stores;

import io.grpc.ManagedChannel;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.FrameRepairer;
import io.holdfast.chunk.LogPosition;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.common.OwnedThreads;
import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.node.api.LinkView;
import io.holdfast.node.site.PeerMonitor;
import io.holdfast.node.site.SiteStateMachineDriver;
import io.holdfast.node.state.IdleBackoff;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.PoolQueries;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.pool.FallbackStoreChain;
import io.holdfast.replication.ship.FrameShipper;
import io.holdfast.replication.ship.RemotePoolIncarnation;
import io.holdfast.replication.ship.RemoteRepairSource;
import io.holdfast.replication.ship.ShipFlow;
import io.holdfast.replication.ship.ShipOptions;
import io.holdfast.replication.ship.ShipPriorities;
import io.holdfast.replication.ship.ShipReport;
import io.holdfast.replication.ship.ShipStatus;
import io.holdfast.replication.site.NodeDescription;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.ExpiredPiece;
import io.holdfast.replication.state.ReplicationWaitRules;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.DeviceResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.Micros;
import io.holdfast.standard.PoolMap;
import io.holdfast.standard.Site;
import io.holdfast.storage.client.PoolClient;
import io.holdfast.storage.client.StorageClient;
import io.holdfast.storage.client.StorageTarget;
import io.holdfast.transport.tls.GrpcTls;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replicates this node's store, with one {@link FrameShipper} to its device's address at the other site. Runs at both sites and
 * in every confirmed role, because the union of both stores is always correct: data that only a returned site has is replicated
 * like any new backup. Idle on a node without a storage.
 */
public final class StoreReplicationService implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(StoreReplicationService.class);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
    private static final Duration IDLE_POLL_INTERVAL = Duration.ofSeconds(30);

    /** For this long after a revocation, the client's excess uploads may still affect a store. */
    private static final Duration RECENT_REVOCATION_PERIOD = Duration.ofDays(30);

    private final OwnedThreads threads = new OwnedThreads();
    private final Site site;
    private final Optional<ChunkStore> store;
    private final Optional<Endpoint> ownEndpoint;
    private final RaftClusterStateStore stateStore;
    private final Supplier<Epoch> epoch;
    private final UUID cluster;
    private final @Nullable TlsMaterial tls;
    private final Supplier<Mbr> mbr;
    private final SecurityAlarmSink alarms;
    private final Path folder;
    private final ShipOptions options;
    private final InstantSource clock;
    private volatile @Nullable FrameShipper shipper;
    private volatile @Nullable Target currentTarget;
    private volatile FrameRepairer.@Nullable RemoteStore repairSource;
    private volatile Mapped cachedTarget = new Mapped(ClusterState.empty(), null, Optional.empty());
    private volatile boolean closed;
    private final List<ManagedChannel> channels = new ArrayList<>();
    private final Supplier<ShipReport> damageReport;

    /**
     * @param ownEndpoint the address of this node's storage; empty if it has none
     * @param tls the credentials of the storage role; null without a storage
     * @param mbr identifies the node expected at the other end
     * @param alarms notified when a different peer responds
     * @param folder stores the replication cursors
     * @param grace the grace period of garbage collection, which waits for a shipper's session to end
     */
    public StoreReplicationService(
            Site site,
            Optional<ChunkStore> store,
            Optional<Endpoint> ownEndpoint,
            RaftClusterStateStore stateStore,
            Supplier<Epoch> epoch,
            UUID cluster,
            @Nullable TlsMaterial tls,
            Supplier<Mbr> mbr,
            SecurityAlarmSink alarms,
            Path folder,
            Duration grace,
            InstantSource clock,
            Supplier<ShipReport> damageReport) {
        this.site = site;
        this.store = store;
        this.ownEndpoint = ownEndpoint;
        this.stateStore = stateStore;
        this.epoch = epoch;
        this.cluster = cluster;
        this.tls = tls;
        this.mbr = mbr;
        this.alarms = alarms;
        this.folder = folder;
        this.options = ShipOptions.DEFAULT.withMaxSessionAge(grace.dividedBy(4));
        this.clock = clock;
        this.damageReport = damageReport;
    }

    /** @param beforeEachRound must not block */
    public void start(SiteStateMachineDriver driver, Runnable beforeEachRound) {
        threads.start("shipping", () -> run(driver, beforeEachRound));
    }

    private void run(SiteStateMachineDriver driver, Runnable beforeEachRound) {
        Runnable round = () -> {
            beforeEachRound.run();
            updateShipper(driver);
        };
        IdleBackoff backoff = driver.idleBackoff();
        backoff.repeat(
                POLL_INTERVAL, IDLE_POLL_INTERVAL, () -> closed, round, e -> LOG.warn("Shipping: {}", e.toString(), e));
    }

    /** Points the shipper at the peer that the resource DB names now, and lets it run or pause. */
    private synchronized void updateShipper(SiteStateMachineDriver driver) {
        Optional<Target> wanted = resolveTarget();
        if (!mbr.get().has(Site.DR)
                || ownEndpoint
                        .flatMap(at -> PoolQueries.storageAddressOf(stateStore.state(), at))
                        .isEmpty()) {
            stopShipper();
            currentTarget = null;
            return;
        }
        if (wanted.isPresent() && !wanted.get().equals(currentTarget) && !closed) {
            stopShipper();
            currentTarget = wanted.get();
            FrameShipper created = newShipper(wanted.get());
            created.setRateLimit(rateShare(driver));
            shipper = created.start();
            LOG.info("Ships to {}", wanted.get().storage());
        }
        FrameShipper now = shipper;
        if (now != null) {
            now.setRateLimit(rateShare(driver));
            if (now.flow().limited()) {
                driver.idleBackoff().recordActivity(); // rate shares and office hours are tracked only while
                // the node is not idle
            }
            now.setIdle(driver.idleBackoff().isIdle());
            switch (driver.state().role()) {
                case BOOT -> now.pause();
                case AWAIT_CONFIRM -> {
                    // In a stretched group (P3), the active site's followers stay in this role.
                    if (driver.state().group().stretched()) {
                        now.resume();
                    } else {
                        now.pause();
                    }
                }
                case ACTIVE, DRAINING, STANDBY, SEALING, PROMOTING, FENCED, RECONCILING, WITNESS -> now.resume();
            }
        }
    }

    private long rateShare(SiteStateMachineDriver driver) {
        return LinkPlanner.rateShare(
                LinkPlanner.limits(stateStore.state()), clock.instant(), otherFlows(driver.peers()));
    }

    private FrameShipper newShipper(Target to) {
        Map<Endpoint, StorageClient> clients = new LinkedHashMap<>();
        to.stores().forEach(at -> clients.put(at, dial(at)));
        Map<String, FrameRepairer.RemoteStore> others = new LinkedHashMap<>();
        clients.forEach((at, client) -> others.put("storage " + at, new RemoteRepairSource(client, options)));
        repairSource = others.size() == 1 ? others.values().iterator().next() : new FallbackStoreChain(() -> others);
        Function<Endpoint, StorageClient> client = at -> Objects.requireNonNull(clients.get(at));
        StorageTarget storage = to.map()
                .<StorageTarget>map(map -> new PoolClient(
                        map, member -> client.apply(member.endpoint()), new RemotePoolIncarnation(folder)))
                .orElseGet(() -> client.apply(to.storage()));
        return new FrameShipper(
                store.orElseThrow(),
                to.storage().toString(),
                storage,
                epoch,
                folder,
                options,
                new ShipPriorities(
                        () -> unreplicatedPieces(stateStore.state(), to.storage(), site.peer()),
                        () -> shipPriorities(stateStore.state(), site.peer()),
                        this::isExpiredAtOtherSite,
                        () -> !recentlyRevokedClients(stateStore.state(), clock.instant())
                                .isEmpty()),
                clock,
                System::nanoTime);
    }

    private StorageClient dial(Endpoint at) {
        ManagedChannel opened = GrpcTls.channel(
                at,
                Objects.requireNonNull(tls, "storage identity"),
                PeerIdentity.STORAGE_ROLE,
                NodeRpcClients.nodeAt(mbr.get(), at),
                alarms);
        channels.add(opened);
        return new StorageClient(opened, WireCodec.contexts(cluster, epoch), options.toClientOptions());
    }

    /** Only for pool members: the others shipped their shares of an expired piece long ago, and would not complete it again. */
    private boolean isExpiredAtOtherSite(ChunkId piece) {
        ClusterState state = stateStore.state();
        return ownEndpoint.flatMap(at -> PoolQueries.ofStore(state, at)).isPresent()
                && state.expiries().stream()
                        .anyMatch(expiry -> expiry.header().equals(piece) && expiry.isExpiredAt(site.peer()));
    }

    /**
     * The other site's storage.
     *
     * @param map present if the storage is a pool
     * @param stores all stores that may hold its data
     */
    private record Target(Endpoint storage, Optional<PoolMap> map, List<Endpoint> stores) {}

    /** Caches the replication target for one cluster state and one MBR. */
    private record Mapped(ClusterState state, @Nullable Mbr mbr, Optional<Target> target) {}

    @SuppressWarnings("ReferenceEquality") // a cheap check for an unchanged state
    private Optional<Target> resolveTarget() {
        ClusterState state = stateStore.state();
        // A returning node replicates by its old cluster state, so only its MBR file knows of later
        // node moves.
        Mbr newest = mbr.get();
        if (cachedTarget.state() != state || cachedTarget.mbr() != newest) {
            StateQueries queries = StateQueries.of(state);
            Optional<Endpoint> name = ownEndpoint.flatMap(at -> PoolQueries.storageAddressOf(state, at));
            cachedTarget = new Mapped(
                    state,
                    newest,
                    queries.devices().stream()
                            .filter(d -> name.isPresent()
                                    && queries.addressAt(d.storage(), site)
                                            .map(newest::current)
                                            .equals(name))
                            .findFirst()
                            .flatMap(d -> queries.addressAt(d.storage(), site.peer()))
                            .map(newest::current)
                            .map(at -> new Target(at, PoolQueries.poolMap(state, at), PoolQueries.stores(state, at))));
        }
        return cachedTarget.target();
    }

    /** The PIECE frames of complete backups that are not known to be at a storage of the other site, and should be. */
    static List<ChunkId> unreplicatedPieces(ClusterState state, Endpoint storage, Site at) {
        StateQueries queries = StateQueries.of(state);
        return state.awaitedPieces().stream()
                .filter(job -> job.row()
                        .flatMap(row -> queries.storageAt(row, at))
                        .filter(storage::equals)
                        .isPresent())
                .flatMap(job -> job.pieceHeader().stream())
                .toList();
    }

    /** Returns the ids of recently revoked clients, whose excess uploads may still be in a store or its statistics. */
    public static Set<String> recentlyRevokedClients(ClusterState state, Instant now) {
        return new ReplicationWaitRules(state)
                .revokedUntil().entrySet().stream()
                        .filter(until -> until.getValue()
                                > now.minus(RECENT_REVOCATION_PERIOD).getEpochSecond())
                        .map(until -> until.getKey().toString())
                        .collect(Collectors.toSet());
    }

    /** Ranks pieces for replication: a site needs the complete, awaited backups that it keeps. A revoked client's go last. */
    static Function<PieceHeader, FrameShipper.Claim> shipPriorities(ClusterState state, Site at) {
        ReplicationWaitRules awaited = new ReplicationWaitRules(state);
        Set<ChunkId> expired = state.expiries().stream()
                .filter(expiry -> expiry.isExpiredAt(at))
                .map(ExpiredPiece::header)
                .collect(Collectors.toSet());
        return piece -> {
            CatalogRecord row = piece.record();
            if (piece.part() || expired.contains(piece.id()) || !awaited.isAwaited(row, at)) {
                return FrameShipper.Claim.NONE;
            }
            return awaited.isRevokedSince(row.client(), row.backupTimeMicros())
                    ? FrameShipper.Claim.LAST
                    : FrameShipper.Claim.FIRST;
        };
    }

    private void stopShipper() {
        FrameShipper old = shipper;
        if (old != null) {
            old.close();
        }
        channels.forEach(ManagedChannel::shutdownNow);
        channels.clear();
        shipper = null;
        repairSource = null;
    }

    /** Returns the shipper's status; empty while there is no shipper. */
    public Optional<ShipStatus> status() {
        FrameShipper now = shipper;
        return now == null ? Optional.empty() : Optional.of(now.status());
    }

    /** Returns {@code ok}, or a description of the replication lag. */
    public String healthText() {
        ShipStatus now = status().orElse(null);
        if (now == null) {
            return store.isPresent() && mbr.get().has(Site.DR) ? "no peer is known yet" : "ok";
        }
        String error = now.lastError().isEmpty() ? "" : ": " + now.lastError();
        return now.state() == ShipStatus.State.CAUGHT_UP
                ? "ok"
                : "%s to %s, %s bytes behind%s".formatted(now.state(), now.peer(), now.lagBytes(), error);
    }

    /** Returns the other store's catch-up progress, and this store's damage. */
    public ShipReport report() {
        FrameShipper now = shipper;
        ShipReport shipped = now == null ? ShipReport.NONE : now.report();
        return shipped.plus(damageReport.get()).withFlow(flow());
    }

    private Optional<ShipFlow> flow() {
        return Optional.ofNullable(shipper).map(FrameShipper::flow);
    }

    /** The backlog of the active site's stores, as their nodes have just reported it; empty in a cluster with one site. */
    public Optional<LinkView> linkView(Site active, PeerMonitor peerMonitor) {
        if (!mbr.get().has(Site.DR)) {
            return Optional.empty();
        }
        ClusterState state = stateStore.state();
        StateQueries queries = StateQueries.of(state);
        Map<String, Optional<ShipFlow>> stores = new LinkedHashMap<>();
        List<Endpoint> storages =
                queries.devices().stream().map(DeviceResource::storage).toList();
        for (Endpoint name : NodeRpcClients.resolveAll(queries, storages, active)) {
            for (Endpoint at : PoolQueries.stores(state, name)) {
                stores.put(at.toString(), ownEndpoint.equals(Optional.of(at)) ? flow() : flowOf(at, peerMonitor));
            }
        }
        return stores.isEmpty()
                ? Optional.empty()
                : Optional.of(LinkPlanner.view(LinkPlanner.limits(state), active.peer(), clock.instant(), stores));
    }

    private Optional<ShipFlow> flowOf(Endpoint storage, PeerMonitor peerMonitor) {
        String node = NodeRpcClients.nodeAt(mbr.get(), storage);
        return peerMonitor.all().stream()
                .filter(seen -> seen.reachable() && seen.node().id().equals(node))
                .flatMap(seen -> seen.description().stream())
                .flatMap(description -> description.shipping().flow().stream())
                .findFirst();
    }

    /** Returns the flows of this site's other stores. Includes recently unreachable ones, which may still be sending. */
    private List<ShipFlow> otherFlows(List<PeerMonitor.PeerStatus> peers) {
        long since = Micros.of(clock.instant().minus(IDLE_POLL_INTERVAL));
        return peers.stream()
                .filter(seen -> seen.lastSeenMicros() > since
                        && mbr.get().allNodes(site).contains(seen.node()))
                .flatMap(seen -> seen.description().stream())
                .flatMap(description -> description.shipping().flow().stream())
                .toList();
    }

    /** Combines the last known reports of all stores of a site. */
    public ShipReport siteReport(Site reportedSite, PeerMonitor peerMonitor) {
        return peerMonitor.allNodesAt(reportedSite).stream()
                .flatMap(s -> s.description().stream())
                .map(NodeDescription::shipping)
                .reduce(reportedSite == site ? report() : ShipReport.NONE, ShipReport::plus);
    }

    /** Whether a store at DR or at the passive site has damage, which would make DR_PROTECTED untrue. */
    public boolean isReplicaDamaged(PeerMonitor peerMonitor) {
        return Stream.of(Site.DR, stateStore.state().epoch().site().peer())
                .distinct()
                .anyMatch(where -> !siteReport(where, peerMonitor).damage().isEmpty());
    }

    /** Returns a handle on the other site's store, which looks up the current target on each call. */
    public FrameRepairer.RemoteStore otherSiteStore() {
        return new FrameRepairer.RemoteStore() {
            @Override
            public void read(List<ChunkId> ids, FrameRepairer.Sink sink) throws IOException {
                requireSource().read(ids, sink);
            }

            @Override
            public List<ChunkStore.TailEntry> tail(LogPosition from) throws IOException {
                return requireSource().tail(from);
            }
        };
    }

    private FrameRepairer.RemoteStore requireSource() throws IOException {
        FrameRepairer.RemoteStore now = repairSource;
        if (now == null) {
            throw new IOException(
                    mbr.get().has(Site.DR)
                            ? "the other site's store is not known yet"
                            : "this cluster has no other site");
        }
        return now;
    }

    @Override
    public void close() {
        synchronized (this) {
            closed = true;
            stopShipper();
        }
        threads.close();
    }
}
