package io.holdfast.node.stores;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.holdfast.catalog.CatalogRow;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkSealer;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.FrameRepairer;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.folder.FolderChunkStore;
import io.holdfast.chunk.gc.CollectableStore;
import io.holdfast.chunk.memory.MemoryChunkStore;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.state.CatalogResponses;
import io.holdfast.node.state.Polling;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.ship.FrameShipper;
import io.holdfast.replication.ship.ShipOptions;
import io.holdfast.replication.ship.ShipPriorities;
import io.holdfast.replication.ship.StoreScrubber;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.JobTotals;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Chunking;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Site;
import io.holdfast.storage.client.StorageClient;
import io.holdfast.storage.service.ClientBudgets;
import io.holdfast.storage.service.FreeSpace;
import io.holdfast.storage.service.StorageLimits;
import io.holdfast.storage.service.StorageService;
import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.epoch.EpochGuard;
import io.holdfast.transport.tls.GrpcServerHost;
import io.holdfast.transport.tls.GrpcTls;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.transport.wire.WireCodec;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A real record, shipper and scrub, wired as Shipping and StoreRepairService wire them. The thief is client crit. */
@Tag("slow")
class FloodBeforeFailbackTest {
    private static final Endpoint HOME = Endpoint.parse(TestCluster.STORAGE);
    private static final UUID SESSION = UUID.randomUUID();
    private static final CertificateAuthority AUTHORITY = CertificateAuthority.createRoot(
                    TestCluster.CLUSTER, Duration.ofDays(9), InstantSource.system(), new SecureRandom())
            .createMemberIssuer("local", Duration.ofDays(9));

    @TempDir
    Path folder;

    private final TestCluster cluster = TestCluster.create();
    private final MemoryChunkStore other = new MemoryChunkStore(UUID.randomUUID());
    private final List<CatalogRow> rows = new ArrayList<>();
    private final List<AutoCloseable> open = new ArrayList<>();

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable one : open.reversed()) {
            one.close();
        }
    }

    private JobRecord backUp(UUID client, int number, int chunks, ChunkStore... stores) throws Exception {
        JobRecord job = cluster.backup(client, number);
        CatalogRecord row = JobPlanner.catalogRow(cluster.lookup(), job, 1000, Map.of());
        ClientKeys keys = TestCluster.keys(client);
        List<byte[]> frames = new ArrayList<>();
        byte[] header;
        try (ChunkSealer sealer = new ChunkSealer(keys)) {
            SplittableRandom random = new SplittableRandom(number);
            for (int i = 0; i < chunks; i++) {
                byte[] plain = new byte[20_000];
                random.nextBytes(plain);
                frames.add(sealer.data(plain, 0, plain.length).frame());
            }
            ChunkSealer.Sealed root =
                    sealer.node(new byte[1], frames.stream().map(Frame::id).toList());
            frames.add(root.frame());
            header = PieceHeader.seal(row, job.id(), false, Chunking.DEFAULT, root.reference(), keys)
                    .frame();
        }
        for (ChunkStore store : stores) {
            for (byte[] frame : frames) {
                store.append(SESSION, frame, 0, frame.length);
            }
            assertThat(store.commitPiece(SESSION, header)).isEmpty();
        }
        cluster.apply(new StateCommand.JobEnded(
                job.id(),
                JobState.COMPLETE,
                Optional.of(row),
                Optional.of(Frame.id(header)),
                JobTotals.NONE,
                "",
                Optional.empty()));
        rows.add(new CatalogRow(row, Frame.id(header)));
        return cluster.job(job.id());
    }

    private static TlsMaterial member(String id) throws Exception {
        return TlsMaterial.of(
                AUTHORITY.enrol(PeerIdentity.STORAGE_ROLE, id, Duration.ofDays(1), List.of()), InstantSource.system());
    }

    private FrameShipper shipTo(ChunkStore store, Endpoint storage, Site site) throws Exception {
        StorageService service = new StorageService(
                store,
                EpochGuard.create(folder.resolve("epoch"), TestCluster.FIRST),
                member("to"),
                Set::of,
                StorageLimits.DEFAULT,
                (_, _, _) -> {});
        open.add(service);
        GrpcServerHost host = GrpcServerHost.builder(member("to"))
                .listen(new InetSocketAddress("127.0.0.1", 0))
                .service(service, StorageService.ROLES)
                .start();
        open.add(host::abort);
        ManagedChannel channel = GrpcTls.channel(
                Endpoint.of("127.0.0.1", host.port()), member("from"), Set.of(PeerIdentity.STORAGE_ROLE));
        open.add(channel::shutdownNow);
        Duration soon = Duration.ofMillis(100);
        Instant now = Instant.ofEpochSecond(cluster.now() / 1_000_000);
        FrameShipper shipper = new FrameShipper(
                other,
                "peer",
                new StorageClient(
                        channel,
                        WireCodec.contexts(TestCluster.CLUSTER, () -> TestCluster.FIRST),
                        new StorageClient.Options(Duration.ofSeconds(20), Duration.ofSeconds(20), 1 << 20)),
                () -> TestCluster.FIRST,
                folder.resolve("cursors"),
                new ShipOptions(
                        64, 1 << 20, soon, soon, Duration.ofSeconds(20), soon, soon, soon, Duration.ofMinutes(5)),
                new ShipPriorities(
                        () -> StoreReplicationService.unreplicatedPieces(cluster.state(), storage, site),
                        () -> StoreReplicationService.shipPriorities(cluster.state(), site),
                        _ -> false,
                        () -> !StoreReplicationService.recentlyRevokedClients(cluster.state(), now)
                                .isEmpty()),
                InstantSource.system(),
                System::nanoTime);
        open.add(shipper);
        return shipper.start();
    }

    private StoreScrubber scrub(CollectableStore store, Endpoint storage, Site site) {
        FrameRepairer.RemoteStore far = (ids, sink) -> {
            for (ChunkId id : ids) {
                sink.accept(other.read(id));
            }
        };
        ClientBudgets budgets = new ClientBudgets(
                StorageLimits.DEFAULT,
                resource -> FreeSpace.of(store.usage(), resource),
                System::nanoTime,
                Instant.EPOCH);
        PieceStatusLookup words = new PieceStatusLookup(_ -> new CatalogResponses<>(List.of(), Map.of(), 0));
        StoreScrubber scrub = new StoreScrubber(
                store,
                new FrameRepairer(
                        store, far, piece -> budgets.of(piece.record().client().toString())),
                () -> StoreRepairService.protectedPieces(cluster.state(), storage, site),
                () -> words.retainedRevokedPieces(cluster.state(), Instant.now()),
                () -> false,
                folder.resolve("marks"),
                new StoreScrubber.Options(
                        Duration.ofDays(30), 1 << 30, Duration.ofMillis(20), Duration.ofMillis(200), true),
                InstantSource.system());
        open.add(scrub);
        return scrub.start();
    }

    /** On what seems to be a disk of 20 MB. */
    private CollectableStore small() throws Exception {
        FolderChunkStore real = FolderChunkStore.open(folder.resolve("store"), new FolderChunkStore.Options(1 << 20));
        open.add(real);
        AtomicLong used = new AtomicLong();
        return (CollectableStore) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {CollectableStore.class}, (_, method, arguments) -> {
                    if (method.getName().equals("usage")) {
                        return new ChunkStore.Usage(0, used.get(), 1, 20_000_000 - used.get(), 20_000_000, 1 << 20);
                    }
                    try {
                        Object result = method.invoke(real, arguments);
                        if (method.getName().equals("append") && result.equals(true)) {
                            used.addAndGet((int) arguments[3]);
                        }
                        return result;
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }

    private static void await(Callable<Boolean> what) {
        Polling.await()
                .pollInterval(Duration.ofMillis(50))
                .atMost(Duration.ofMinutes(3))
                .until(what);
    }

    private Optional<String> failbackLacks(ChunkStore home) throws Exception {
        Set<ChunkId> missing = new HashSet<>();
        for (CatalogRow row : rows) {
            if (!home.holds(row.header())) {
                missing.add(row.header());
            }
        }
        return StorageFailoverManager.describeBlockers(cluster.state(), rows, missing, Site.LOCAL);
    }

    /** The runbook "A storage is lost". While DR's store serves, the Protector marks each piece at once. Half of the new disk is needed for what lies behind his flood. */
    @Test
    void aNewStoreGetsOthersBackupsBehindARevokedClients() throws Exception {
        cluster.markProtected(backUp(TestCluster.NONCRIT, 1, 5, other));
        cluster.apply(new StateCommand.StorageFailover(HOME, Site.DR, List.of(), "ada", "disk died"));
        cluster.markProtected(backUp(TestCluster.CRIT, 2, 1_500, other));
        cluster.markProtected(backUp(TestCluster.NONCRIT, 3, 500, other));
        cluster.apply(cluster.revocation(TestCluster.CRIT));
        CollectableStore home = small();
        scrub(home, HOME, Site.LOCAL);
        FrameShipper shipper = shipTo(home, HOME, Site.LOCAL);

        await(() -> failbackLacks(home).isEmpty());
        assertThat(failbackLacks(home))
                .as("%s; free %d", shipper.status().lastError(), home.usage().freeBytes())
                .isEmpty();
    }

    /** DR's disk dies while the log waits behind a flood that DR has never taken, and that others had overtaken. */
    @Test
    void aNewStoreAtDrGetsOthersBackupsBehindARevokedClients() throws Exception {
        backUp(TestCluster.CRIT, 1, 1_500, other);
        cluster.markProtected(backUp(TestCluster.NONCRIT, 2, 5, other));
        cluster.apply(cluster.revocation(TestCluster.CRIT));
        Endpoint atDr = cluster.lookup().addressAt(HOME, Site.DR).orElseThrow();
        CollectableStore dr = small();
        StoreScrubber scrub = scrub(dr, atDr, Site.DR);
        FrameShipper shipper = shipTo(dr, atDr, Site.DR);

        await(() -> dr.holds(rows.getLast().header()));
        assertThat(dr.holds(rows.getLast().header()))
                .as(
                        "%s; %s; free %d",
                        shipper.status().lastError(),
                        StoreRepairService.describeDamage(scrub.report()),
                        dr.usage().freeBytes())
                .isTrue();
    }

    /** The new store has room for all, and the line would be his for days. */
    @Test
    void aFloodThatFitsComesLastOnceHeIsRevoked() throws Exception {
        backUp(TestCluster.CRIT, 1, 1_800, other);
        cluster.markProtected(backUp(TestCluster.NONCRIT, 2, 5, other));
        cluster.apply(cluster.revocation(TestCluster.CRIT));
        MemoryChunkStore dr = new MemoryChunkStore(UUID.randomUUID());
        shipTo(dr, cluster.lookup().addressAt(HOME, Site.DR).orElseThrow(), Site.DR);

        await(() -> dr.inventory().size() == other.inventory().size());
        assertThat(dr.inventory()).hasSameSizeAs(other.inventory());
        assertThat(dr.inventory().subList(0, 7))
                .extracting(ChunkStore.TailEntry::id)
                .contains(rows.getLast().header());
    }

    /** He is not revoked, and his flood was protected at the store that has died. */
    @Test
    void aSmallerStoreIsSharedOut() throws Exception {
        cluster.markProtected(backUp(TestCluster.CRIT, 1, 1_500, other));
        cluster.markProtected(backUp(TestCluster.NONCRIT, 2, 100, other));
        CollectableStore dr = small();
        FrameShipper shipper =
                shipTo(dr, cluster.lookup().addressAt(HOME, Site.DR).orElseThrow(), Site.DR);

        await(() -> shipper.status().lastError().contains("No space left")
                && dr.holds(rows.getLast().header()));
        assertThat(dr.holds(rows.getLast().header())).isTrue();
        assertThat(shipper.status().lastError()).contains("No space left");
    }

    /** Nobody can end it, so else no backup of anybody would be shown as protected. */
    @Test
    void aRevokedClientsHeldPieceWithoutRoomIsNoDamage() throws Exception {
        CollectableStore dr = small();
        cluster.markProtected(backUp(TestCluster.NONCRIT, 1, 5, other, dr));
        StoreScrubber scrub =
                scrub(dr, cluster.lookup().addressAt(HOME, Site.DR).orElseThrow(), Site.DR);
        await(() -> scrub.report().lastCompleted().isAfter(Instant.EPOCH));
        cluster.markProtected(backUp(TestCluster.CRIT, 2, 1_500, other));
        cluster.apply(new StateCommand.HoldAdd(
                new UUID(7, 7), Optional.empty(), Optional.of(TestCluster.CRIT), "ada", "a case"));
        await(() -> scrub.report().noSpace().isPresent());
        assertThat(scrub.report().hasDamage()).isTrue();

        cluster.apply(cluster.revocation(TestCluster.CRIT));

        await(() -> !scrub.report().hasDamage());
        assertThat(scrub.report().hasDamage()).isFalse();
        assertThat(StoreRepairService.noSpaceNotes(scrub))
                .singleElement()
                .asString()
                .contains("of client crit", "a hold");
    }

    /** The store was level once: it was only away, or the new one has caught up before he begins. */
    @Test
    void theScrubLeavesTheRoomThatTheNodeNeeds() throws Exception {
        CollectableStore home = small();
        cluster.markProtected(backUp(TestCluster.NONCRIT, 1, 5, other, home));
        StoreScrubber scrub = scrub(home, HOME, Site.LOCAL);
        await(() -> scrub.report().lastCompleted().isAfter(Instant.EPOCH));
        cluster.apply(new StateCommand.StorageFailover(HOME, Site.DR, List.of(), "ada", "away"));
        cluster.markProtected(backUp(TestCluster.CRIT, 2, 1_500, other));

        cluster.markProtected(backUp(TestCluster.NONCRIT, 3, 5, other));

        await(() -> scrub.report().noSpace().isPresent()
                && home.holds(rows.getLast().header()));
        assertThat(home.usage().freeBytes()).isGreaterThan(home.usage().reservedBytes());
        assertThat(StoreRepairService.describeDamage(scrub.report()))
                .singleElement()
                .asString()
                .contains("no space", "of client crit");
        cluster.apply(cluster.revocation(TestCluster.CRIT));
        await(() -> !scrub.report().hasDamage());
        assertThat(failbackLacks(home)).isEmpty();
        assertThat(scrub.report().hasDamage()).isFalse();
    }
}
