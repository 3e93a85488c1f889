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
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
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
public final class PoolMemberRunner
        implements PoolAssignment, StorageClusterStateView, AutoCloseable {
    private static final Duration BUSY = Duration.ofSeconds(1);
    private static final Duration CALM = Duration.ofSeconds(10);

    private final Endpoint own;
    private final Site site;
    private final Supplier<ClusterState> record;
    private final Supplier<RequestContext> contexts;
    private final ChannelCache channels;
    private final InstantSource clock;
    private final PieceStatusLookup words;
    private final BooleanSupplier booting;
    private final PoolRebalancer rebalancer;
    private final PoolGridMembership grid;
    private volatile IntSupplier writers = () -> 0;
    private volatile Function<UUID, FrameRepairer.Budget> budgets;
    private volatile Assignment seat = new Assignment(List.of(), Optional.empty());
    private volatile Over over =
            new Over(ClusterState.empty(), 0, new Ended(Set.of(), EndedJobPieces.NONE));

    /** Caches this store's pool for one list of all pools. */
    private record Assignment(List<PoolResource> all, Optional<PoolResource> own) {}

    /** Caches the expired and leftover pieces for one cluster state and one minute. */
    private record Over(ClusterState state, long minute, Ended ended) {}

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
            Endpoint own,
            Site site,
            Supplier<ClusterState> record,
            TlsMaterial tls,
            Supplier<Epoch> epoch,
            FrameRepairer.RemoteStore far,
            Function<UUID, CatalogResponses<CatalogPiece>> rows,
            BooleanSupplier booting,
            Path work,
            SecurityAlarmSink alarms,
            InstantSource clock) {
        this.budgets = _ -> FrameRepairer.Budget.unlimited(store);
        this.words = new PieceStatusLookup(rows);
        this.booting = booting;
        this.own = own;
        this.site = site;
        this.record = record;
        this.contexts = WireCodec.contexts(tls.identity().cluster(), epoch);
        this.channels = new ChannelCache(tls, alarms);
        this.clock = clock;
        this.rebalancer =
                new PoolRebalancer(
                        tls.identity().id(),
                        store,
                        this,
                        member -> new PoolMemberClient(channel(member), contexts),
                        far,
                        () -> writers.getAsInt(),
                        clock);
        this.grid =
                new PoolGridMembership(
                        tls.identity().id(),
                        rebalancer,
                        (hosts, worker) ->
                                GridEngine.load().start(tls, hosts, work, worker, alarms),
                        System::nanoTime);
        store.poolWith(rebalancer);
    }

    private Channel channel(PoolMap.Member member) {
        return channels.channel(member.endpoint(), PeerIdentity.STORAGE, member.node());
    }

    public PoolGridMembership grid() {
        return grid;
    }

    public PoolRebalancer leveller() {
        return rebalancer;
    }

    /** Lets a storage service commit together with the other members. Call before it starts serving. */
    public void serves(StorageService storage) {
        storage.joins(this);
        writers = storage::writers;
        budgets = client -> storage.budgets().of(client.toString());
    }

    /** Joins the grid if the cluster state now assigns this store to a pool. */
    public void follow(IdleBackoff backoff) {
        grid.follow(() -> backoff.isCalm() ? CALM : BUSY);
    }

    /** Returns the local GC status plus the rebalancer's reasons not to sweep. */
    public GcService.Local pinned(GcService.Local here) {
        Set<String> pins = new TreeSet<>(here.pins());
        pins.addAll(rebalancer.pins());
        return new GcService.Local(here.settled(), here.role(), pins);
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // hot path: called for every frame of a manifest walk
    public Optional<PoolResource> pool() {
        ClusterState state = record.get();
        List<PoolResource> all = PoolQueries.of(state);
        Assignment known = seat;
        if (known.all() != all) {
            known = new Assignment(all, PoolQueries.ofStore(state, own));
            seat = known;
        }
        return known.own();
    }

    @Override
    public StorageClient dial(PoolMap.Member member) {
        return new StorageClient(channel(member), contexts, StorageClient.Options.DEFAULT);
    }

    @Override
    public FrameRepairer.Budget budget(UUID client) {
        return budgets.apply(client);
    }

    @Override
    public long moveRate() {
        StateQueries lookup = StateQueries.in(record.get());
        Optional<Endpoint> name = pool().map(PoolResource::storage);
        return lookup.devices().stream()
                .filter(device ->
                        !device.storages().isEmpty()
                                && lookup.at(device.storage(), site).equals(name))
                .mapToLong(DeviceResource::moveRate)
                .min()
                .orElse(DeviceResource.MOVE_RATE);
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // a cheap check for an unchanged state
    public Ended ended() {
        ClusterState state = record.get();
        long now = ChronoUnit.MICROS.between(Instant.EPOCH, clock.instant());
        long minute = TimeUnit.MICROSECONDS.toMinutes(now);
        Over known = over;
        if (known.minute() != minute
                || known.state() != state && !known.state().expiries().equals(state.expiries())) {
            Set<ChunkId> expired =
                    state.expiries().stream()
                            .filter(expiry -> expiry.isAt(site))
                            .map(ExpiredPiece::header)
                            .collect(Collectors.toSet());
            known = new Over(state, minute, new Ended(expired, StoreGcClients.ended(state, now)));
        }
        over = new Over(state, minute, known.ended());
        return known.ended();
    }

    @Override
    public Set<ChunkId> proven() {
        return StoreRepairService.proven(record.get(), own, site).orElse(Set.of());
    }

    @Override
    public Set<ChunkId> stored() {
        return StoreRepairService.stored(record.get(), own, site);
    }

    @Override
    public Set<ChunkId> spare() {
        return record.get().expiries().stream()
                .filter(expiry -> expiry.isAt(site) && !expiry.isEverywhere())
                .map(ExpiredPiece::header)
                .collect(Collectors.toSet());
    }

    @Override
    public boolean isRead() {
        return record.get().isSeeded() && !booting.getAsBoolean();
    }

    @Override
    public PieceStatus wordOn(PieceHeader piece) {
        return words.on(record.get(), piece);
    }

    @Override
    public boolean isRevoked(PieceHeader piece) {
        return words.isRevoked(record.get(), piece);
    }

    @Override
    public boolean isHeld(PieceHeader piece) {
        return record.get().holdOn(piece.record().piece(), piece.record().client()).isPresent();
    }

    @Override
    public BrokenBackups backupsOf(Set<ChunkId> pieces) {
        return PieceStatusLookup.backupsOf(record.get(), pieces, clock.instant());
    }

    @Override
    public Set<ChunkId> unendable() {
        return words.unendable(record.get(), clock.instant());
    }

    @Override
    public Map<ChunkId, UUID> givenUp() {
        return words.givenUp(record.get());
    }

    @Override
    public void close() {
        grid.close();
        rebalancer.close();
        channels.close();
    }
}
