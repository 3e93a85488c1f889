package io.holdfast.node.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.catalog.CatalogDatabase;
import io.holdfast.catalog.CatalogDatabaseConfig;
import io.holdfast.catalog.CatalogException;
import io.holdfast.catalog.CatalogRow;
import io.holdfast.catalog.CatalogService;
import io.holdfast.catalog.PiecePresenceCheck;
import io.holdfast.chunk.ChunkSealer;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.FrameRepairer;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.folder.FolderChunkStore;
import io.holdfast.chunk.gc.GcState;
import io.holdfast.chunk.gc.StoreVerifier;
import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.modeswitch.SiteRole;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.rest.TestPki;
import io.holdfast.node.retention.RetentionService;
import io.holdfast.node.site.FakeSite;
import io.holdfast.node.stores.PoolMemberRunner;
import io.holdfast.replication.pool.PoolService;
import io.holdfast.replication.raft.CommandRefusedException;
import io.holdfast.replication.raft.RaftGroupSpec;
import io.holdfast.replication.raft.RaftHost;
import io.holdfast.replication.raft.RaftSettings;
import io.holdfast.replication.raft.RaftStorageIncarnation;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.JobTotals;
import io.holdfast.replication.state.SeedSnapshot;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.CatalogResource;
import io.holdfast.standard.Chunking;
import io.holdfast.standard.DeviceResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.ReplicationResource;
import io.holdfast.standard.Site;
import io.holdfast.storage.service.GcService;
import io.holdfast.storage.service.StorageLimits;
import io.holdfast.storage.service.StorageService;
import io.holdfast.transport.auth.RequestContextCheck;
import io.holdfast.transport.epoch.EpochGuard;
import io.holdfast.transport.tls.GrpcServerHost;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/** Two sites in one process, each with a real store and catalog, and a real record. Nothing is shipped, and no round runs by itself. */
public final class RealSites implements AutoCloseable {
    private static final TestPki PKI = new TestPki(TestCluster.CLUSTER);
    private static final ClientKeys KEYS = TestCluster.keys(TestCluster.CRIT);
    private static final SecurityAlarmSink UNHEARD = (_, _, _) -> {};

    /** What the record begins with. */
    public final TestCluster cluster = TestCluster.create();

    public final Place local;
    public final Place dr;
    private final Path folder;
    private final List<AutoCloseable> open = new ArrayList<>();
    private volatile RaftClusterStateStore log;

    /** One site. */
    public record Place(
            Path folder,
            FolderChunkStore store,
            Endpoint storage,
            CatalogDatabase catalog,
            GrpcServerHost catalogHost) {
        public Place stores(Piece... pieces) throws IOException {
            for (Piece piece : pieces) {
                UUID session = UUID.randomUUID();
                store.append(session, piece.node(), 0, piece.node().length);
                assertThat(store.commitPiece(session, piece.header().frame())).isEmpty();
                store.release(session);
            }
            return this;
        }

        public Place lists(Piece... pieces) throws CatalogException {
            for (Piece piece : pieces) {
                var _ = catalog.record(TestCluster.FIRST, piece.row());
            }
            return this;
        }

        public boolean holds(Piece piece) {
            return store.holds(piece.row().header());
        }
    }

    /** The frames of a backup of one node. */
    public record Piece(byte[] node, PieceHeader header) {
        public CatalogRow row() {
            return new CatalogRow(header.record(), header.id());
        }

        public UUID id() {
            return header.record().piece();
        }
    }

    public RealSites(Path folder) throws IOException {
        this.folder = folder;
        local = place(Site.LOCAL, "l1", "127.10.11.44");
        dr = place(Site.DR, "d1", "127.50.4.4");
        Endpoint main = Endpoint.of(local.storage().host(), local.catalogHost().port());
        Endpoint copy = Endpoint.of(dr.storage().host(), dr.catalogHost().port());
        cluster.put(new ReplicationResource(local.storage(), dr.storage()).toResource(new UUID(0x4e, 11)))
                .put(new ReplicationResource(main, copy).toResource(new UUID(0x4e, 12)))
                .put(new DeviceResource("disk", "127.10.11.45", local.storage(), TestCluster.LOCATION)
                        .toResource(new UUID(0x64, 2)))
                .put(new CatalogResource("main", main, false).toResource(new UUID(0xca, 1)))
                .apply(new StateCommand.DeedsNoted("l1", List.of(), false));
    }

    private <T extends AutoCloseable> T own(T part) {
        open.add(part);
        return part;
    }

    private Place place(Site site, String node, String host) throws IOException {
        Path home =
                Files.createDirectories(folder.resolve(node).resolve("catalog")).getParent();
        FolderChunkStore store = own(FolderChunkStore.open(
                home.resolve("store"),
                new FolderChunkStore.Options(1 << 20, new GcState.Config(Duration.ZERO, Duration.ofMinutes(5)))));
        EpochGuard guard = EpochGuard.create(home.resolve("promise"), TestCluster.FIRST);
        TlsMaterial tls = PKI.of(PeerIdentity.STORAGE_ROLE, node);
        StorageService storage = own(new StorageService(store, guard, tls, Set::of, StorageLimits.DEFAULT, UNHEARD));
        GcService collector = own(new GcService(
                store,
                own(new StoreVerifier(
                        store,
                        new FrameRepairer(store, (_, _) -> {}, _ -> FrameRepairer.Budget.unlimited(store)),
                        Set::of)),
                storage,
                guard,
                TestCluster.CLUSTER,
                _ -> new GcService.Local(true, "ACTIVE", Set.of()),
                InstantSource.system(),
                UNHEARD));
        PoolMemberRunner member = own(new PoolMemberRunner(
                store,
                Endpoint.of(host, 1),
                site,
                cluster::state,
                tls,
                guard::max,
                (_, _) -> {},
                _ -> new CatalogResponses<>(List.of(), Map.of(), 0),
                () -> false,
                home,
                UNHEARD,
                InstantSource.system()));
        GrpcServerHost stores = own(GrpcServerHost.builder(tls)
                .listen(new InetSocketAddress(host, 0))
                .service(storage, StorageService.ROLES)
                .service(collector, GcService.ROLES)
                .service(
                        new PoolService(
                                store,
                                member.rebalancer(),
                                Map::of,
                                new RequestContextCheck(TestCluster.CLUSTER, guard, UNHEARD)),
                        PoolService.ROLES)
                .start());
        CatalogDatabase catalog = own(CatalogDatabase.open(CatalogDatabaseConfig.embedded(home.resolve("catalog"))));
        PiecePresenceCheck gate = header -> store.holds(header)
                || RetentionService.acceptsRowWithoutPiece(
                        log.state(),
                        header,
                        site,
                        log.state().epoch().site() == site ? SiteRole.ACTIVE : SiteRole.STANDBY);
        GrpcServerHost rows = own(GrpcServerHost.builder(PKI.of(PeerIdentity.NODE_ROLE, node))
                .listen(new InetSocketAddress(host, 0))
                .service(new CatalogService(catalog, TestCluster.CLUSTER, guard, gate, UNHEARD))
                .start());
        return new Place(home.resolve("store"), store, Endpoint.of(host, stores.port()), catalog, rows);
    }

    /** A piece that a job could commit; another one each time. */
    public Piece piece(JobRecord job) {
        return piece(job.id(), JobPlanner.catalogRow(cluster.lookup(), job, 1000, Map.of()));
    }

    /** One of a job that the record does not have. */
    public Piece ofNoJob(UUID client, int number) {
        TestCluster other = cluster.failover(new Epoch(9, Site.LOCAL));
        JobRecord job = other.backup(client, number);
        return piece(job.id(), JobPlanner.catalogRow(other.lookup(), job, 1000, Map.of()));
    }

    public static Piece piece(UUID job, CatalogRecord row) {
        try (ChunkSealer sealer = new ChunkSealer(KEYS)) {
            ChunkSealer.Sealed node = sealer.node(
                    UUID.randomUUID().toString().getBytes(java.nio.charset.StandardCharsets.UTF_8), List.of());
            return new Piece(node.frame(), PieceHeader.seal(row, job, false, Chunking.DEFAULT, node.reference(), KEYS));
        }
    }

    /** A backup of client crit that the record has as complete. */
    public Piece completed(int number) {
        JobRecord job = cluster.backup(TestCluster.CRIT, number);
        Piece piece = piece(job);
        cluster.apply(new StateCommand.JobEnded(
                job.id(),
                JobState.COMPLETE,
                Optional.of(piece.row().record()),
                Optional.of(piece.row().header()),
                JobTotals.NONE,
                "",
                Optional.empty()));
        return piece;
    }

    /** Begins the log, with what {@link #cluster} has now. */
    public RaftClusterStateStore lead() throws Exception {
        Endpoint at;
        try (ServerSocket socket = new ServerSocket()) {
            socket.bind(new InetSocketAddress(local.storage().host(), 0));
            at = Endpoint.of(local.storage().host(), socket.getLocalPort());
        }
        Path home = folder.resolve("raft");
        RaftHost raft = own(RaftHost.start(
                "l1",
                RaftStorageIncarnation.readOrCreate(home, UUID::randomUUID),
                home,
                at,
                PKI.of(PeerIdentity.NODE_ROLE, "l1"),
                RaftSettings.LOOPBACK,
                InstantSource.system(),
                _ -> {}));
        StateCommand.EpochChange change = cluster.state().epochs().getLast().change();
        raft.createLineage(new RaftGroupSpec(change.lineage(), List.of(raft.localMember(true, 1))));
        log = new RaftClusterStateStore(
                raft, change.lineage(), change::epoch, _ -> {}, UNHEARD, MixedVersionGuard.NONE);
        FakeSite.eventually("a leader", log::isLeader);
        FakeSite.eventually("the record", () -> isSeeded(raft, change));
        return log;
    }

    private boolean isSeeded(RaftHost raft, StateCommand.EpochChange change) {
        try {
            raft.seed(change.lineage(), SeedSnapshot.of(cluster.state(), change));
        } catch (IOException | CommandRefusedException electingOrPlanted) {
            return log.state().isSeeded();
        }
        return log.state().isSeeded();
    }

    public NodeRpcClients peers() {
        return own(new NodeRpcClients(
                PKI.of(PeerIdentity.NODE_ROLE, "l1"),
                () -> log.state().epoch(),
                TestCluster::mbr,
                UNHEARD,
                InstantSource.system(),
                ClusterState::empty));
    }

    @Override
    public void close() throws IOException {
        try {
            for (AutoCloseable part : open.reversed()) {
                part.close();
            }
        } catch (Exception e) {
            throw new IOException(e);
        }
    }
}
