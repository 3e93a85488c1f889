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
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Mbr;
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
import java.time.temporal.ChronoUnit;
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
 * Replicates this node's store: one {@link FrameShipper} to the address that its device is mapped to at the other site. It runs at both
 * sites and in every role but before a confirmation, because the union of both stores is right in every case: what a returned site has
 * and the active one lacks goes up the same way as new backups do. Idle on a node without a storage.
 */
public final class StoreReplicationService implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(StoreReplicationService.class);
    private static final Duration LOOK = Duration.ofMillis(250);
    private static final Duration CALM = Duration.ofSeconds(30);

    /** So long after a revocation its client's flood is reckoned with. */
    private static final Duration LATELY = Duration.ofDays(30);

    private final OwnedThreads threads = new OwnedThreads();
    private final Site site;
    private final Optional<ChunkStore> store;
    private final Optional<Endpoint> own;
    private final RaftClusterStateStore log;
    private final Supplier<Epoch> epoch;
    private final UUID cluster;
    private final @Nullable TlsMaterial tls;
    private final Supplier<Mbr> mbr;
    private final SecurityAlarmSink alarms;
    private final Path folder;
    private final ShipOptions options;
    private final InstantSource clock;
    private volatile @Nullable FrameShipper shipper;
    private volatile @Nullable Target peer;
    private volatile FrameRepairer.@Nullable RemoteStore source;
    private volatile Mapped mapped = new Mapped(ClusterState.empty(), null, Optional.empty());
    private volatile boolean closed;
    private final List<ManagedChannel> channels = new ArrayList<>();
    private final Supplier<ShipReport> damage;

    /**
     * @param own where this node's storage listens; empty when it has none
     * @param tls of role storage; null when there is none
     * @param mbr says which node is at the other end
     * @param alarms notified when another one is
     * @param folder for cursors
     * @param grace of the collectors, which wait for the end of a shipper's session
     */
    public StoreReplicationService(
            Site site,
            Optional<ChunkStore> store,
            Optional<Endpoint> own,
            RaftClusterStateStore log,
            Supplier<Epoch> epoch,
            UUID cluster,
            @Nullable TlsMaterial tls,
            Supplier<Mbr> mbr,
            SecurityAlarmSink alarms,
            Path folder,
            Duration grace,
            InstantSource clock,
            Supplier<ShipReport> damage) {
        this.site = site;
        this.store = store;
        this.own = own;
        this.log = log;
        this.epoch = epoch;
        this.cluster = cluster;
        this.tls = tls;
        this.mbr = mbr;
        this.alarms = alarms;
        this.folder = folder;
        this.options = ShipOptions.DEFAULT.sessionsWithin(grace.dividedBy(4));
        this.clock = clock;
        this.damage = damage;
    }

    /** @param alongside runs before each round; it must not block */
    public void start(SiteStateMachineDriver controller, Runnable alongside) {
        threads.start("shipping", () -> run(controller, alongside));
    }

    private void run(SiteStateMachineDriver controller, Runnable alongside) {
        while (!closed) {
            try {
                alongside.run();
                follow(controller);
                controller.tempo().rest(LOOK, CALM);
            } catch (InterruptedException e) {
                return;
            } catch (RuntimeException e) {
                LOG.warn("Shipping: {}", e.toString(), e);
            }
        }
    }

    /** Points the shipper at the peer that the resource DB names now, and lets it run or pause. */
    private synchronized void follow(SiteStateMachineDriver controller) {
        Optional<Target> wanted = peerStorage();
        if (!mbr.get().has(Site.DR)
                || own.flatMap(at -> PoolQueries.nameOf(log.state(), at)).isEmpty()) {
            stop();
            peer = null;
            return;
        }
        if (wanted.isPresent() && !wanted.get().equals(peer) && !closed) {
            stop();
            peer = wanted.get();
            FrameShipper made = shipper(wanted.get());
            made.limit(share(controller));
            shipper = made.start();
            LOG.info("Ships to {}", wanted.get().storage());
        }
        FrameShipper now = shipper;
        if (now != null) {
            now.limit(share(controller));
            if (now.flow().limited()) {
                controller
                        .tempo()
                        .stir(); // shares and office hours are followed only while the node is not
                // calm
            }
            now.calm(controller.tempo().isCalm());
            switch (controller.state().role()) {
                case BOOT -> now.pause();
                case AWAIT_CONFIRM -> {
                    // In a stretched group (P3) those of the active site that do not lead wait
                    // here.
                    if (controller.state().group().stretched()) {
                        now.resume();
                    } else {
                        now.pause();
                    }
                }
                case ACTIVE, DRAINING, STANDBY, SEALING, PROMOTING, FENCED, RECONCILING, WITNESS ->
                        now.resume();
            }
        }
    }

    private long share(SiteStateMachineDriver controller) {
        return LinkPlanner.share(
                LinkPlanner.limits(log.state()), clock.instant(), otherFlows(controller.peers()));
    }

    private FrameShipper shipper(Target to) {
        Map<Endpoint, StorageClient> clients = new LinkedHashMap<>();
        to.stores().forEach(at -> clients.put(at, dial(at)));
        Map<String, FrameRepairer.RemoteStore> others = new LinkedHashMap<>();
        clients.forEach((at, client) ->
                others.put("storage " + at, new RemoteRepairSource(client, options)));
        source =
                others.size() == 1
                        ? others.values().iterator().next()
                        : new FallbackStoreChain(() -> others);
        Function<Endpoint, StorageClient> client = at -> Objects.requireNonNull(clients.get(at));
        StorageTarget storage =
                to.map()
                        .<StorageTarget>map(map ->
                                new PoolClient(
                                        map,
                                        member -> client.apply(member.endpoint()),
                                        new RemotePoolIncarnation(folder)))
                        .orElseGet(() -> client.apply(to.storage()));
        return new FrameShipper(
                store.orElseThrow(),
                to.storage().toString(),
                storage,
                epoch,
                folder,
                options,
                new ShipPriorities(
                        () -> unprotected(log.state(), to.storage(), site.peer()),
                        () -> claims(log.state(), site.peer()),
                        this::hasExpiredThere,
                        () -> !revokedLately(log.state(), clock.instant()).isEmpty()),
                clock,
                System::nanoTime);
    }

    private StorageClient dial(Endpoint at) {
        ManagedChannel opened =
                GrpcTls.channel(
                        at,
                        Objects.requireNonNull(tls, "storage identity"),
                        PeerIdentity.STORAGE,
                        NodeRpcClients.nodeAt(mbr.get(), at),
                        alarms);
        channels.add(opened);
        return new StorageClient(opened, WireCodec.contexts(cluster, epoch), options.ofClient());
    }

    /** Of a member of a pool: what it was given late, the others have shipped long ago, and would not complete again. */
    private boolean hasExpiredThere(ChunkId piece) {
        ClusterState state = log.state();
        return own.flatMap(at -> PoolQueries.ofStore(state, at)).isPresent()
                && state.expiries().stream()
                        .anyMatch(expiry ->
                                expiry.header().equals(piece) && expiry.isAt(site.peer()));
    }

    /**
     * The other site's storage.
     *
     * @param map where it is a pool
     * @param stores that may have something of it
     */
    private record Target(Endpoint storage, Optional<PoolMap> map, List<Endpoint> stores) {}

    /** That, as one cluster state and one MBR say. */
    private record Mapped(ClusterState state, @Nullable Mbr mbr, Optional<Target> endpoint) {}

    @SuppressWarnings("ReferenceEquality") // the same state, not one that looks like it
    private Optional<Target> peerStorage() {
        ClusterState state = log.state();
        // A node that returns ships by its old state, and only its MBR file knows of a move since.
        Mbr newest = mbr.get();
        if (mapped.state() != state || mapped.mbr() != newest) {
            StateQueries lookup = StateQueries.in(state);
            Optional<Endpoint> name = own.flatMap(at -> PoolQueries.nameOf(state, at));
            mapped =
                    new Mapped(
                            state,
                            newest,
                            lookup.devices().stream()
                                    .filter(d ->
                                            name.isPresent()
                                                    && lookup.at(d.storage(), site)
                                                            .map(newest::current)
                                                            .equals(name))
                                    .findFirst()
                                    .flatMap(d -> lookup.at(d.storage(), site.peer()))
                                    .map(newest::current)
                                    .map(at ->
                                            new Target(
                                                    at,
                                                    PoolQueries.map(state, at),
                                                    PoolQueries.stores(state, at))));
        }
        return mapped.endpoint();
    }

    /** The PIECE frames of complete backups that are not known to be at a storage of the other site, and should be. */
    static List<ChunkId> unprotected(ClusterState state, Endpoint storage, Site at) {
        StateQueries lookup = StateQueries.in(state);
        return state.awaitedPieces().stream()
                .filter(job ->
                        job.row()
                                .map(row -> Identifier.parse(row.location()))
                                .flatMap(location -> NodeRpcClients.storageAt(lookup, location, at))
                                .filter(storage::equals)
                                .isPresent())
                .flatMap(job -> job.pieceHeader().stream())
                .toList();
    }

    /** The ids of clients whose flood may still be in a store, or in what it has counted. */
    public static Set<String> revokedLately(ClusterState state, Instant now) {
        return new ReplicationWaitRules(state)
                .revokedUntil().entrySet().stream()
                        .filter(until -> until.getValue() > now.minus(LATELY).getEpochSecond())
                        .map(until -> until.getKey().toString())
                        .collect(Collectors.toSet());
    }

    /** A site is owed the whole backups that it keeps and that are waited for; those of a revoked client last. */
    static Function<PieceHeader, FrameShipper.Claim> claims(ClusterState state, Site at) {
        ReplicationWaitRules awaited = new ReplicationWaitRules(state);
        Set<ChunkId> expired =
                state.expiries().stream()
                        .filter(expiry -> expiry.isAt(at))
                        .map(ExpiredPiece::header)
                        .collect(Collectors.toSet());
        return piece -> {
            CatalogRecord row = piece.record();
            if (piece.part() || expired.contains(piece.id()) || !awaited.includes(row, at)) {
                return FrameShipper.Claim.NONE;
            }
            return awaited.isRevokedSince(row.client(), row.backupTimeMicros())
                    ? FrameShipper.Claim.LAST
                    : FrameShipper.Claim.FIRST;
        };
    }

    private void stop() {
        FrameShipper old = shipper;
        if (old != null) {
            old.close();
        }
        channels.forEach(ManagedChannel::shutdownNow);
        channels.clear();
        shipper = null;
        source = null;
    }

    /** What the shipper says; empty while there is none. */
    public Optional<ShipStatus> status() {
        FrameShipper now = shipper;
        return now == null ? Optional.empty() : Optional.of(now.status());
    }

    /** In words, for the health check. */
    public String text() {
        return status().map(s ->
                        s.state() == ShipStatus.State.CAUGHT_UP
                                ? "ok"
                                : s.state()
                                        + " to "
                                        + s.peer()
                                        + ", "
                                        + s.lagBytes()
                                        + " bytes behind"
                                        + (s.lastError().isEmpty() ? "" : ": " + s.lastError()))
                .orElse(
                        store.isPresent() && mbr.get().has(Site.DR)
                                ? "no peer is known yet"
                                : "ok");
    }

    /** What the other site's store lacked when it was reached, and what is damaged in this one. */
    public ShipReport report() {
        FrameShipper now = shipper;
        ShipReport shipped = now == null ? ShipReport.NONE : now.report();
        return shipped.plus(damage.get()).with(flow());
    }

    private Optional<ShipFlow> flow() {
        return Optional.ofNullable(shipper).map(FrameShipper::flow);
    }

    /** The backlog of the active site's stores, as their nodes have just reported it; empty in a cluster with one site. */
    public Optional<LinkView> link(Site active, PeerMonitor watch) {
        if (!mbr.get().has(Site.DR)) {
            return Optional.empty();
        }
        ClusterState state = log.state();
        StateQueries lookup = StateQueries.in(state);
        Map<String, Optional<ShipFlow>> stores = new LinkedHashMap<>();
        List<Endpoint> storages = lookup.devices().stream().map(DeviceResource::storage).toList();
        for (Endpoint name : NodeRpcClients.at(lookup, storages, active)) {
            for (Endpoint at : PoolQueries.stores(state, name)) {
                stores.put(at.toString(), own.equals(Optional.of(at)) ? flow() : flowOf(at, watch));
            }
        }
        return stores.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        LinkPlanner.view(
                                LinkPlanner.limits(state), active.peer(), clock.instant(), stores));
    }

    private Optional<ShipFlow> flowOf(Endpoint storage, PeerMonitor watch) {
        String node = NodeRpcClients.nodeAt(mbr.get(), storage);
        return watch.all().stream()
                .filter(seen -> seen.reachable() && seen.node().id().equals(node))
                .flatMap(
                        seen -> seen.description().flatMap(said -> said.shipping().flow()).stream())
                .findFirst();
    }

    /** Of this site's other stores. One that has just stopped answering may still be sending. */
    private List<ShipFlow> otherFlows(List<PeerMonitor.PeerStatus> peers) {
        long since = ChronoUnit.MICROS.between(Instant.EPOCH, clock.instant().minus(CALM));
        return peers.stream()
                .filter(seen ->
                        seen.atMicros() > since && mbr.get().allNodes(site).contains(seen.node()))
                .flatMap(
                        seen -> seen.description().flatMap(said -> said.shipping().flow()).stream())
                .toList();
    }

    /** Of all the stores of a site, whichever node has them, as it was last heard. */
    public ShipReport at(Site of, PeerMonitor watch) {
        return watch.at(of).stream()
                .flatMap(s -> s.description().stream())
                .map(NodeDescription::shipping)
                .reduce(of == site ? report() : ShipReport.NONE, ShipReport::plus);
    }

    /** Whether a store that DR_PROTECTED speaks of has damage: one at DR, or at the passive site. */
    public boolean isProtectionHurt(PeerMonitor watch) {
        return Stream.of(Site.DR, log.state().epoch().site().peer())
                .distinct()
                .anyMatch(where -> !at(where, watch).damage().isEmpty());
    }

    /** The other site's store, wherever it is when it is asked. */
    public FrameRepairer.RemoteStore other() {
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
        FrameRepairer.RemoteStore now = source;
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
            stop();
        }
        threads.close();
    }
}
