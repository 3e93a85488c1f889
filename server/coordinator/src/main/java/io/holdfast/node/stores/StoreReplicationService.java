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
 * Replicates this node's store, with one {@link FrameShipper} to its device's address at the other site. Runs at both sites and
 * in every confirmed role, because the union of both stores is always correct: data that only a returned site has is replicated
 * like any new backup. Idle on a node without a storage.
 */
public final class StoreReplicationService implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(StoreReplicationService.class);
    private static final Duration LOOK = Duration.ofMillis(250);
    private static final Duration CALM = Duration.ofSeconds(30);

    /** For this long after a revocation, the client's excess uploads may still affect a store. */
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

    /** @param beforeEachRound must not block */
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
                        .stir(); // rate shares and office hours are tracked only while the node is not idle
            }
            now.calm(controller.tempo().isCalm());
            switch (controller.state().role()) {
                case BOOT -> now.pause();
                case AWAIT_CONFIRM -> {
                    // In a stretched group (P3), the active site's followers stay in this role.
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

    /** Only for pool members: the others shipped their shares of an expired piece long ago, and would not complete it again. */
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
     * @param map present if the storage is a pool
     * @param stores all stores that may hold its data
     */
    private record Target(Endpoint storage, Optional<PoolMap> map, List<Endpoint> stores) {}

    /** Caches the replication target for one cluster state and one MBR. */
    private record Mapped(ClusterState state, @Nullable Mbr mbr, Optional<Target> endpoint) {}

    @SuppressWarnings("ReferenceEquality") // a cheap check for an unchanged state
    private Optional<Target> peerStorage() {
        ClusterState state = log.state();
        // A returning node replicates by its old cluster state, so only its MBR file knows of later
        // node moves.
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

    /** Returns the ids of recently revoked clients, whose excess uploads may still be in a store or its statistics. */
    public static Set<String> revokedLately(ClusterState state, Instant now) {
        return new ReplicationWaitRules(state)
                .revokedUntil().entrySet().stream()
                        .filter(until -> until.getValue() > now.minus(LATELY).getEpochSecond())
                        .map(until -> until.getKey().toString())
                        .collect(Collectors.toSet());
    }

    /** Ranks pieces for replication: a site needs the complete, awaited backups that it keeps. A revoked client's go last. */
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

    /** Returns the shipper's status; empty while there is no shipper. */
    public Optional<ShipStatus> status() {
        FrameShipper now = shipper;
        return now == null ? Optional.empty() : Optional.of(now.status());
    }

    /** Returns {@code ok}, or a description of the replication lag. */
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

    /** Returns the other store's catch-up progress, and this store's damage. */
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

    /** Returns the flows of this site's other stores. Includes recently unreachable ones, which may still be sending. */
    private List<ShipFlow> otherFlows(List<PeerMonitor.PeerStatus> peers) {
        long since = ChronoUnit.MICROS.between(Instant.EPOCH, clock.instant().minus(CALM));
        return peers.stream()
                .filter(seen ->
                        seen.atMicros() > since && mbr.get().allNodes(site).contains(seen.node()))
                .flatMap(
                        seen -> seen.description().flatMap(said -> said.shipping().flow()).stream())
                .toList();
    }

    /** Combines the last known reports of all stores of a site. */
    public ShipReport at(Site of, PeerMonitor watch) {
        return watch.at(of).stream()
                .flatMap(s -> s.description().stream())
                .map(NodeDescription::shipping)
                .reduce(of == site ? report() : ShipReport.NONE, ShipReport::plus);
    }

    /** Whether a store at DR or at the passive site has damage, which would make DR_PROTECTED untrue. */
    public boolean isProtectionHurt(PeerMonitor watch) {
        return Stream.of(Site.DR, log.state().epoch().site().peer())
                .distinct()
                .anyMatch(where -> !at(where, watch).damage().isEmpty());
    }

    /** Returns a handle on the other site's store, which looks up the current target on each call. */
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
