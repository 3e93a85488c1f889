package io.holdfast.node.stores;

import io.grpc.Channel;
import io.holdfast.agent.proto.v1.RequestContext;
import io.holdfast.catalog.CatalogPiece;
import io.holdfast.chunk.BrokenBackups;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.EndedJobPieces;
import io.holdfast.chunk.FrameRepairer;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.folder.FolderChunkStore;
import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.node.state.CatalogResponses;
import io.holdfast.node.state.IdleBackoff;
import io.holdfast.node.state.PoolQueries;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.pool.PoolGridMembership;
import io.holdfast.replication.pool.PoolMemberClient;
import io.holdfast.replication.pool.PoolRebalancer;
import io.holdfast.replication.pool.StorageClusterStateView;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.ExpiredPiece;
import io.holdfast.standard.DeviceResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Micros;
import io.holdfast.standard.PoolMap;
import io.holdfast.standard.PoolResource;
import io.holdfast.standard.Site;
import io.holdfast.storage.client.StorageClient;
import io.holdfast.storage.grid.GridEngine;
import io.holdfast.storage.service.GcService;
import io.holdfast.storage.service.PoolAssignment;
import io.holdfast.storage.service.StorageService;
import io.holdfast.transport.tls.ChannelCache;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.transport.wire.WireCodec;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Runs this node's storage as a pool member once the cluster state assigns it. Opens no connections before that. Thread-safe. */
public final class PoolMemberRunner implements PoolAssignment, StorageClusterStateView, AutoCloseable {
    private static final Duration BUSY_POLL_INTERVAL = Duration.ofSeconds(1);
    private static final Duration IDLE_POLL_INTERVAL = Duration.ofSeconds(10);

    private final Endpoint endpoint;
    private final Site site;
    private final Supplier<ClusterState> clusterState;
    private final Supplier<RequestContext> contexts;
    private final ChannelCache channels;
    private final InstantSource clock;
    private final PieceStatusLookup pieceStatusLookup;
    private final BooleanSupplier booting;
    private final PoolRebalancer rebalancer;
    private final PoolGridMembership grid;
    private volatile IntSupplier writerCount = () -> 0;
    private volatile Function<UUID, FrameRepairer.Budget> budgets;
    private volatile Assignment cachedAssignment = new Assignment(List.of(), Optional.empty());
    private volatile EndedJobs cachedEnded =
            new EndedJobs(ClusterState.empty(), 0, new Ended(Set.of(), EndedJobPieces.NONE));

    /** Caches this store's pool for one list of all pools. */
    private record Assignment(List<PoolResource> allPools, Optional<PoolResource> ownPool) {}

    /** Caches the expired and leftover pieces for one cluster state and one minute. */
    private record EndedJobs(ClusterState state, long minute, Ended ended) {}

    /**
     * @param endpoint this store's address
     * @param tls the credentials of the storage role
     * @param otherSiteStore the other site's store or pool
     * @param catalogLookup queries the catalogs for a piece
     * @param booting whether the node has yet to determine its role
     * @param workDir the grid's working folder
     */
    public PoolMemberRunner(
            FolderChunkStore store,
            Endpoint endpoint,
            Site site,
            Supplier<ClusterState> clusterState,
            TlsMaterial tls,
            Supplier<Epoch> epoch,
            FrameRepairer.RemoteStore otherSiteStore,
            Function<UUID, CatalogResponses<CatalogPiece>> catalogLookup,
            BooleanSupplier booting,
            Path workDir,
            SecurityAlarmSink alarms,
            InstantSource clock) {
        this.budgets = _ -> FrameRepairer.Budget.unlimited(store);
        this.pieceStatusLookup = new PieceStatusLookup(catalogLookup);
        this.booting = booting;
        this.endpoint = endpoint;
        this.site = site;
        this.clusterState = clusterState;
        this.contexts = WireCodec.contexts(tls.identity().cluster(), epoch);
        this.channels = new ChannelCache(tls, alarms);
        this.clock = clock;
        this.rebalancer = new PoolRebalancer(
                tls.identity().id(),
                store,
                this,
                member -> new PoolMemberClient(channel(member), contexts),
                otherSiteStore,
                () -> writerCount.getAsInt(),
                clock);
        this.grid = new PoolGridMembership(
                tls.identity().id(),
                rebalancer,
                (hosts, worker) -> GridEngine.load().start(tls, hosts, workDir, worker, alarms),
                System::nanoTime);
        store.setPoolMembership(rebalancer);
    }

    private Channel channel(PoolMap.Member member) {
        return channels.channel(member.endpoint(), PeerIdentity.STORAGE_ROLE, member.node());
    }

    public PoolGridMembership grid() {
        return grid;
    }

    public PoolRebalancer rebalancer() {
        return rebalancer;
    }

    /** Lets a storage service commit together with the other members. Call before it starts serving. */
    public void attach(StorageService storage) {
        storage.setPoolAssignment(this);
        writerCount = storage::writerCount;
        budgets = client -> storage.budgets().of(client.toString());
    }

    /** Joins the grid if the cluster state now assigns this store to a pool. */
    public void updateGridMembership(IdleBackoff backoff) {
        grid.follow(() -> backoff.isIdle() ? IDLE_POLL_INTERVAL : BUSY_POLL_INTERVAL);
    }

    /** Returns the local GC status plus the rebalancer's reasons not to sweep. */
    public GcService.Local withPoolPins(GcService.Local local) {
        Set<String> pins = new TreeSet<>(local.pins());
        pins.addAll(rebalancer.sweepBlockers());
        return new GcService.Local(local.settled(), local.role(), pins);
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // hot path: called for every frame of a manifest walk
    public Optional<PoolResource> pool() {
        ClusterState state = clusterState.get();
        List<PoolResource> all = PoolQueries.all(state);
        Assignment known = cachedAssignment;
        if (known.allPools() != all) {
            known = new Assignment(all, PoolQueries.ofStore(state, endpoint));
            cachedAssignment = known;
        }
        return known.ownPool();
    }

    @Override
    public StorageClient clientFor(PoolMap.Member member) {
        return new StorageClient(channel(member), contexts, StorageClient.Options.DEFAULT);
    }

    @Override
    public FrameRepairer.Budget budget(UUID client) {
        return budgets.apply(client);
    }

    @Override
    public long moveRate() {
        StateQueries queries = StateQueries.of(clusterState.get());
        Optional<Endpoint> name = pool().map(PoolResource::storage);
        return queries.devices().stream()
                .filter(device -> !device.storages().isEmpty()
                        && queries.addressAt(device.storage(), site).equals(name))
                .mapToLong(DeviceResource::moveRate)
                .min()
                .orElse(DeviceResource.MOVE_RATE);
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // a cheap check for an unchanged state
    public Ended endedPieces() {
        ClusterState state = clusterState.get();
        long now = Micros.now(clock);
        long minute = TimeUnit.MICROSECONDS.toMinutes(now);
        EndedJobs known = cachedEnded;
        if (known.minute() != minute
                || known.state() != state && !known.state().expiries().equals(state.expiries())) {
            Set<ChunkId> expired = state.expiries().stream()
                    .filter(expiry -> expiry.isExpiredAt(site))
                    .map(ExpiredPiece::header)
                    .collect(Collectors.toSet());
            known = new EndedJobs(state, minute, new Ended(expired, StoreGcClients.endedJobPieces(state, now)));
        }
        cachedEnded = new EndedJobs(state, minute, known.ended());
        return known.ended();
    }

    @Override
    public Set<ChunkId> confirmedPieces() {
        return StoreRepairService.protectedPieces(clusterState.get(), endpoint, site)
                .orElse(Set.of());
    }

    @Override
    public Set<ChunkId> storedPieces() {
        return StoreRepairService.sitePieces(clusterState.get(), endpoint, site);
    }

    @Override
    public Set<ChunkId> sparePieces() {
        return clusterState.get().expiries().stream()
                .filter(expiry -> expiry.isExpiredAt(site) && !expiry.isExpiredEverywhere())
                .map(ExpiredPiece::header)
                .collect(Collectors.toSet());
    }

    @Override
    public boolean isLoaded() {
        return clusterState.get().isSeeded() && !booting.getAsBoolean();
    }

    @Override
    public PieceStatus statusOf(PieceHeader piece) {
        return pieceStatusLookup.statusOf(clusterState.get(), piece);
    }

    @Override
    public boolean isRevoked(PieceHeader piece) {
        return pieceStatusLookup.isRevoked(clusterState.get(), piece);
    }

    @Override
    public boolean isHeld(PieceHeader piece) {
        return clusterState
                .get()
                .holdOn(piece.record().piece(), piece.record().client())
                .isPresent();
    }

    @Override
    public BrokenBackups backupsOf(Set<ChunkId> pieces) {
        return PieceStatusLookup.backupsOf(clusterState.get(), pieces, clock.instant());
    }

    @Override
    public Set<ChunkId> unexpirablePieces() {
        return pieceStatusLookup.retainedRevokedPieces(clusterState.get(), clock.instant());
    }

    @Override
    public Map<ChunkId, UUID> givenUpPieces() {
        return pieceStatusLookup.expiringRevokedPieces(clusterState.get());
    }

    @Override
    public void close() {
        grid.close();
        rebalancer.close();
        channels.close();
    }
}
