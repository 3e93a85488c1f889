package io.holdfast.node.stores;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.catalog.CatalogDatabase;
import io.holdfast.catalog.CatalogDatabaseConfig;
import io.holdfast.catalog.CatalogFilter;
import io.holdfast.catalog.CatalogRow;
import io.holdfast.catalog.CatalogService;
import io.holdfast.catalog.PiecePresenceCheck;
import io.holdfast.chunk.ChunkId;
import io.holdfast.common.SecurityAlarmLog;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.rest.TestPki;
import io.holdfast.node.state.MergedCatalogReader;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.TestCluster;
import io.holdfast.node.state.Timing;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.CatalogResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.ReplicationResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.transport.epoch.EpochGuard;
import io.holdfast.transport.tls.GrpcServerHost;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.wire.RemoteException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Real catalogs of two sites, served as nodes do, and the record as a value. */
@Tag("slow")
class CatalogReplicatorTest {
    private static final TestPki PKI = new TestPki(TestCluster.CLUSTER);
    private static final String LOCAL = "127.10.11.44";
    private static final String DR = "127.50.4.4";

    @TempDir
    Path temp;

    private final List<AutoCloseable> open = new ArrayList<>();
    private final SecurityAlarmLog alarms = new SecurityAlarmLog(InstantSource.system());

    /** PIECE frames that a site has not yet. */
    private final Set<ChunkId> missing = ConcurrentHashMap.newKeySet();

    private TestCluster cluster = TestCluster.create();
    private Served dr;
    private CatalogReplicator pump;

    /** A database and where it is served. */
    private record Served(CatalogDatabase database, Endpoint endpoint) {
        void record(CatalogRow... rows) throws Exception {
            for (CatalogRow row : rows) {
                var _ = database.record(TestCluster.FIRST, row);
            }
        }

        List<UUID> pieces() throws Exception {
            return database.list(CatalogFilter.all(), Optional.empty(), 100).pieces().stream()
                    .map(p -> p.row().piece())
                    .toList();
        }
    }

    @BeforeEach
    void serve() throws Exception {
        dr = catalog(DR, "d1");
        pump = pumpOfANewLeader();
    }

    @AfterEach
    void end() throws Exception {
        for (AutoCloseable part : open.reversed()) {
            part.close();
        }
    }

    private <T extends AutoCloseable> T own(T part) {
        open.add(part);
        return part;
    }

    private Served catalog(String host, String node) throws Exception {
        Path folder = Files.createTempDirectory(temp, node);
        CatalogDatabase database = own(CatalogDatabase.open(CatalogDatabaseConfig.embedded(folder)));
        EpochGuard guard = EpochGuard.create(folder.resolve("promise"), TestCluster.FIRST);
        PiecePresenceCheck gate = header -> !missing.contains(header);
        int port = own(GrpcServerHost.builder(PKI.of(PeerIdentity.NODE_ROLE, node))
                        .listen(new InetSocketAddress(host, 0))
                        .service(
                                new CatalogService(database, TestCluster.CLUSTER, guard, gate, alarms),
                                Set.of(PeerIdentity.NODE_ROLE, PeerIdentity.OPERATOR_ROLE))
                        .start())
                .port();
        return new Served(database, Endpoint.of(host, port));
    }

    /** A new database at the local site for a catalog; DR's one serves it there. */
    private Served local(String name, int number) throws Exception {
        Served served = catalog(LOCAL, "l1");
        cluster.put(new CatalogResource(name, served.endpoint(), false).toResource(new UUID(0xca, number)));
        cluster.put(new ReplicationResource(served.endpoint(), dr.endpoint())
                .toResource(new UUID(0x4e, 100L + served.endpoint().port().orElseThrow())));
        return served;
    }

    private static UUID piece(int n) {
        return new UUID(0x0192_0000_0000_7000L + n, 0x8000_0000_0000_0000L + n);
    }

    private static CatalogRow row(int n, String catalog) {
        return row(n, catalog, TestCluster.CRIT);
    }

    private static CatalogRow row(int n, String catalog, UUID client) {
        return row(n, catalog, client, TestCluster.START + n);
    }

    private static CatalogRow row(int n, String catalog, UUID client, long timeMicros) {
        return new CatalogRow(
                new CatalogRecord(
                        piece(n),
                        client,
                        "crit",
                        "/data",
                        "files/full",
                        "ada",
                        "127.10.11.44:6543?WRITE?/mtree",
                        timeMicros,
                        Long.MAX_VALUE,
                        1000,
                        catalog,
                        Map.of()),
                ChunkId.of(ByteBuffer.allocate(32).putInt(28, n).array()));
    }

    @Test
    void aDatabaseThatReplacesALostOneHasEverything() throws Exception {
        Served lost = local("main", 1);
        lost.record(row(1, "main"), row(2, "main"));
        assertThat(pump.runOnce()).isTrue();
        dr.record(row(3, "main"));
        assertThat(pump.runOnce()).isTrue();
        assertThat(lost.pieces()).containsExactly(piece(3), piece(2), piece(1));

        // As when its configuration names another database, or its disk was lost. One piece is
        // healed yet.
        missing.add(row(2, "main").header());
        Served other = local("main", 1);
        assertThat(pump.runOnce()).isFalse();
        assertThat(other.pieces()).containsExactly(piece(3), piece(1));
        assertThat(other.database().status().canFollow(dr.database().status())).isFalse();
        missing.clear();
        pump = pumpOfANewLeader();
        assertThat(pump.runOnce()).isTrue();
        assertThat(other.pieces()).containsExactly(piece(3), piece(2), piece(1));
        assertThat(dr.pieces()).hasSize(3);
        dr.record(row(4, "main"));
        other.record(row(5, "main"));
        assertThat(pump.runOnce()).isTrue();
        assertThat(other.pieces()).isEqualTo(dr.pieces()).hasSize(5);
    }

    private NodeRpcClients peers() {
        return own(new NodeRpcClients(
                PKI.of(PeerIdentity.NODE_ROLE, "l1"),
                () -> TestCluster.FIRST,
                TestCluster::mbr,
                alarms,
                InstantSource.system(),
                ClusterState::empty));
    }

    private CatalogReplicator pumpOfANewLeader() {
        return new CatalogReplicator(
                () -> cluster.state(), peers(), Timing.REAL.with(Timing.Wait.CATALOG_SWEEP, Duration.ofNanos(1)));
    }

    @Test
    void alone_itHasWhatTheRecordKnows() throws Exception {
        JobRecord kept = cluster.complete(cluster.backup(TestCluster.CRIT, 1));
        JobRecord collected = cluster.complete(cluster.backup(TestCluster.CRIT, 2));
        missing.add(collected.pieceHeader().orElseThrow());
        Served alone = catalog(LOCAL, "l1");
        cluster.put(new CatalogResource("main", alone.endpoint(), false).toResource(new UUID(0xca, 1)));
        assertThat(pump.runOnce()).isFalse();
        assertThat(alone.pieces()).containsExactly(kept.row().orElseThrow().piece());
    }

    @Test
    void whileDrIsSilent_aNewDatabaseHasTheProtectedPiecesToo() throws Exception {
        cluster.markProtected(cluster.complete(cluster.backup(TestCluster.CRIT, 1)));
        cluster.complete(cluster.backup(TestCluster.CRIT, 2));
        dr = new Served(dr.database(), Endpoint.of(DR, 1));
        Served fresh = local("main", 1);
        assertThat(pump.runOnce()).isFalse();
        assertThat(fresh.pieces()).hasSize(2);
    }

    @Test
    void aBackupThatWasOvertakenNeedsNobody() throws Exception {
        JobRecord large = cluster.complete(cluster.backup(TestCluster.CRIT, 1));
        CatalogRow overtaken =
                new CatalogRow(large.row().orElseThrow(), large.pieceHeader().orElseThrow());
        CatalogRow unheardOf = row(7, "main");
        missing.addAll(List.of(overtaken.header(), unheardOf.header()));
        Served main = local("main", 1);
        var _ = pump.runOnce();
        main.record(overtaken, unheardOf, row(8, "main"));

        var _ = pump.runOnce();
        assertThat(pump.runOnce()).isFalse();

        assertThat(dr.pieces()).containsExactly(piece(8));
        assertThat(pump.deferredRowMessages()).singleElement().asString().contains(piece(7).toString());
    }

    /** It may have written more than DR will ever take. */
    @Test
    void nobodyWaitsForTheBackupOfARevokedClient() throws Exception {
        JobRecord flood = cluster.complete(cluster.backup(TestCluster.CRIT, 1));
        CatalogRow row =
                new CatalogRow(flood.row().orElseThrow(), flood.pieceHeader().orElseThrow());
        missing.add(row.header());
        Served main = local("main", 1);
        var _ = pump.runOnce();
        main.record(row, row(8, "main"));
        var _ = pump.runOnce();
        assertThat(pump.runOnce()).isFalse();

        cluster.apply(cluster.revocation(TestCluster.CRIT));
        assertThat(pump.runOnce()).isTrue();
        assertThat(cluster.state().unprotectedPieces()).containsExactly(flood);
        cluster.switchover(new Epoch(2, Site.DR));

        JobRecord enrolledAnew = cluster.complete(cluster.backup(TestCluster.CRIT, 2));
        assertThat(cluster.state().awaitedPieces()).containsExactly(enrolledAnew);
    }

    /** No later row passes it over, so it is not set aside. */
    @Test
    void aRevokedClientsBackupIsNotAwaitedWhenItIsTheLast() throws Exception {
        CatalogRow flood = rowOf(cluster.complete(cluster.backup(TestCluster.CRIT, 1)));
        missing.add(flood.header());
        Served main = local("main", 1);
        var _ = pump.runOnce();
        main.record(row(8, "main"), flood);
        assertThat(pump.runOnce()).isFalse();

        cluster.apply(cluster.revocation(TestCluster.CRIT));
        assertThat(pump.runOnce()).isTrue();

        missing.add(row(9, "main").header());
        main.record(row(9, "main", TestCluster.NONCRIT));
        assertThat(pump.runOnce()).as("another's row behind it").isFalse();
        missing.clear();
        assertThat(pump.runOnce()).isTrue();
        assertThat(dr.pieces()).contains(flood.piece(), piece(9));
    }

    /** A complete backup that the other site does not get. */
    private JobRecord flood(int number) {
        JobRecord job = cluster.complete(cluster.backup(TestCluster.CRIT, number));
        missing.add(job.pieceHeader().orElseThrow());
        return job;
    }

    @Test
    void aNewDatabaseGetsARevokedClientsRowsLaterWithoutWaiting() throws Exception {
        CatalogRow arrives = rowOf(flood(1));
        JobRecord expires = flood(2);
        UUID expired = rowOf(expires).piece();
        Served main = local("main", 1);
        main.record(arrives, rowOf(expires), row(8, "main"));
        assertThat(pump.runOnce()).isFalse();

        cluster.apply(cluster.revocation(TestCluster.CRIT));
        pump = pumpOfANewLeader();
        assertThat(pump.runOnce()).isTrue();
        main.record(row(9, "main", TestCluster.NONCRIT));
        assertThat(pump.runOnce()).isTrue();
        assertThat(dr.pieces()).containsExactly(piece(9), piece(8));

        missing.remove(arrives.header());
        cluster.expire(expires);
        var _ = main.database().forget(TestCluster.FIRST, expired, "expired");
        assertThat(pumpOfANewLeader().runOnce()).isTrue();
        assertThat(dr.pieces()).contains(arrives.piece());
        assertThat(dr.database().get(expired).orElseThrow().forgotten())
                .as("or its expiry never ends")
                .isPresent();
    }

    @Test
    void aNewDatabaseWaitsForWhatIsShownProtected_alsoOfARevokedClient() throws Exception {
        local("main", 1).record(rowOf(cluster.markProtected(flood(1))));
        cluster.apply(cluster.revocation(TestCluster.CRIT));
        assertThat(pump.runOnce()).isFalse();
    }

    @Test
    void aTombstoneWaitsForNoRow() throws Exception {
        Served main = local("main", 1);
        main.record(row(8, "main", TestCluster.NONCRIT));
        assertThat(pump.runOnce()).isTrue();
        main.record(rowOf(flood(1)));
        var _ = main.database().forget(TestCluster.FIRST, piece(8), "expired");

        assertThat(pump.runOnce()).as("the row is set aside, and awaited").isFalse();

        assertThat(dr.pieces()).isEmpty();
    }

    @Test
    void aRevokedClientsRowIsNotAwaitedBeforeThoseOfAnotherCatalog() throws Exception {
        local("main", 1);
        local("second", 3);
        assertThat(pump.runOnce()).isTrue();
        dr.record(rowOf(flood(1)), row(8, "second", TestCluster.NONCRIT));
        cluster.apply(cluster.revocation(TestCluster.CRIT));
        var _ = pump.runOnce();
        assertThat(pump.runOnce()).isTrue();
    }

    /** The site that was cut off had written the row, and not the end of the job. */
    @Test
    void aRowWithoutAPieceInTheClusterStateIsNotAwaited() throws Exception {
        Served main = local("main", 1);
        assertThat(pump.runOnce()).isTrue();
        JobRecord open = cluster.backup(TestCluster.CRIT, 1);
        CatalogRow row =
                new CatalogRow(JobPlanner.catalogRow(cluster.lookup(), open, 1000, Map.of()), TestCluster.chunkId(1));
        missing.add(row.header());
        main.record(row);
        assertThat(pump.runOnce()).isFalse();
        cluster.apply(cluster.revocation(TestCluster.CRIT));
        assertThat(pump.runOnce()).isTrue();
    }

    /** It was enrolled anew. */
    @Test
    void aGoodRowBehindManyOfTheSameClientIsTaken() throws Exception {
        Served main = local("main", 1);
        assertThat(pump.runOnce()).isTrue();
        unshipped(main, "main", 1_000, 60);
        main.record(row(1, "main", TestCluster.NONCRIT));
        var _ = pump.runOnce();

        var _ = pumpOfANewLeader().runOnce();

        assertThat(dr.pieces()).containsExactly(piece(1));
    }

    /** A page of an outbox ends after some megabytes. */
    @Test
    void aFewLongRowsHoldUpNoOther() throws Exception {
        Served main = local("main", 1);
        assertThat(pump.runOnce()).isTrue();
        Map<String, String> fields = new TreeMap<>();
        IntStream.range(0, 10).forEach(n -> fields.put("f" + n, "\u20ac".repeat(4_000)));
        for (int n = 100; n < 140; n++) {
            CatalogRow row = row(n, "main", TestCluster.NONCRIT);
            missing.add(row.header());
            main.record(new CatalogRow(row.record().with(1000, fields), row.header()));
        }
        main.record(row(1, "main"));

        var _ = pump.runOnce();

        assertThat(dr.pieces()).containsExactly(piece(1));
    }

    @Test
    void eachOfTwoLocalCatalogsHasItsOwnClients() throws Exception {
        Served main = local("main", 1);
        Served second = local("second", 3);
        main.record(row(1, "main"));
        assertThat(pump.runOnce()).isTrue();
        dr.record(row(2, "main"), row(3, "second"));
        assertThat(pump.runOnce()).isTrue();
        assertThat(main.pieces()).containsExactly(piece(2), piece(1));
        assertThat(second.pieces()).containsExactly(piece(3));
        assertThat(dr.pieces()).hasSize(3);
        assertThat(NodeRpcClients.catalogsAt(cluster.lookup(), Site.DR))
                .as("or every piece would be listed, and counted by its retention, twice")
                .containsExactly(dr.endpoint());
    }

    private void move(UUID client, String catalog) {
        Resource was = cluster.state().resource(client).orElseThrow().resource();
        cluster.put(new Resource(
                client,
                was.domain(),
                was.category(),
                was.name(),
                was.type(),
                was.info(),
                Optional.of(catalog),
                was.optional()));
    }

    private boolean isNeeded(String catalog) {
        return new MergedCatalogReader(peers(), cluster.lookup(), Site.LOCAL)
                .isNeeded(CatalogResource.of(cluster.state()
                        .resource(Resource.Type.CATALOG, catalog)
                        .orElseThrow()
                        .resource()));
    }

    @Test
    void theCatalogThatAClientHasLeftIsNeededUntilItsLastPieceIsOver() throws Exception {
        Served main = local("main", 1);
        Served old = local("old", 3);
        move(TestCluster.CRIT, "old");
        assertThat(isNeeded("old")).isFalse();
        JobRecord running = cluster.backup(TestCluster.CRIT, 1);
        move(TestCluster.CRIT, "main");
        assertThat(isNeeded("old")).as("while its backup runs").isTrue();

        JobRecord before = cluster.complete(running);
        CatalogRow after = rowOf(cluster.complete(cluster.backup(TestCluster.CRIT, 2)));
        old.record(rowOf(before));
        main.record(after);
        assertThat(pump.runOnce()).isTrue();
        assertThat(old.pieces()).containsExactly(rowOf(before).piece());
        for (Site site : List.of(Site.LOCAL, Site.DR)) {
            assertThat(new MergedCatalogReader(peers(), cluster.lookup(), site)
                            .newestFromAll(CatalogFilter.all().withClient(TestCluster.CRIT), 9))
                    .containsExactly(after, rowOf(before));
        }

        UUID piece = rowOf(before).piece();
        cluster.expire(before);
        var _ = old.database().forget(TestCluster.FIRST, piece, "expired");
        assertThat(pump.runOnce()).isTrue();
        assertThat(isNeeded("old")).as("while the stores hold the piece").isTrue();

        cluster.apply(new StateCommand.ExpirySettled(List.of(piece)));
        assertThat(isNeeded("old")).isFalse();
    }

    /** A catalog whose node is down: nobody listens at its address. */
    private void silent(String name, int number) {
        Endpoint nobody = Endpoint.of(LOCAL, number);
        cluster.put(new CatalogResource(name, nobody, false).toResource(new UUID(0xca, number)));
        cluster.put(new ReplicationResource(nobody, dr.endpoint()).toResource(new UUID(0x4e, 50L + number)));
    }

    private static CatalogRow rowOf(JobRecord job) {
        return new CatalogRow(job.row().orElseThrow(), job.pieceHeader().orElseThrow());
    }

    @Test
    void theHistoryHasAllBackupsThatShareTheTimeAtAPagesEnd() throws Exception {
        CatalogRow[] rows = IntStream.range(0, 210)
                .mapToObj(n -> row(n, "main", TestCluster.CRIT, TestCluster.START + n / 7))
                .toArray(CatalogRow[]::new);
        local("main", 1).record(rows);

        assertThat(new MergedCatalogReader(peers(), cluster.lookup(), Site.LOCAL).history(TestCluster.CRIT))
                .containsExactlyInAnyOrder(rows);
    }

    @Test
    void theOtherSiteAndTheRecordStandInForASilentCatalog() throws Exception {
        local("second", 3).record(row(1, "second"));
        silent("main", 1);
        dr.record(row(1, "second"), row(2, "main"));
        CatalogRow unshipped = rowOf(cluster.complete(cluster.backup(TestCluster.CRIT, 1)));
        JobRecord expired = cluster.complete(cluster.backup(TestCluster.CRIT, 2));
        cluster.expire(expired);
        NodeRpcClients peers = peers();
        MergedCatalogReader all = new MergedCatalogReader(peers, cluster.lookup(), Site.LOCAL);

        MergedCatalogReader.Rows known = all.newestAvailable(CatalogFilter.all(), 10);

        assertThat(known.rows()).extracting(CatalogRow::piece).containsExactly(unshipped.piece(), piece(2), piece(1));
        assertThat(known.unreachable()).singleElement().satisfies(one -> {
            assertThat(one.catalog()).isEqualTo("main");
            assertThat(one.standIn()).isEqualTo("dr");
        });
        assertThat(all.newestAvailable(CatalogFilter.all().withClient(TestCluster.NONCRIT), 10)
                        .rows())
                .isEmpty();
        assertThatThrownBy(() -> all.newestFromAll(CatalogFilter.all(), 10)).hasMessageContaining("did not answer");
        assertThat(peers.catalogRow(cluster.lookup(), piece(2))).isEqualTo(row(2, "main"));
        assertThat(peers.catalogRow(cluster.lookup(), unshipped.piece())).isEqualTo(unshipped);
        assertThatThrownBy(
                        () -> peers.catalogRow(cluster.lookup(), rowOf(expired).piece()))
                .isInstanceOf(RemoteException.class);
        assertThat(all.isNeeded(cluster.lookup().catalogs().getFirst()))
                .as("as DR tells of main")
                .isTrue();
        assertThat(pump.runOnce()).isFalse();
        assertThat(pump.unreachableCatalogs()).containsExactly(Endpoint.of(LOCAL, 1));
    }

    @Test
    void aNewDatabaseGetsTheRowsThatTheLostOneHadNotPassedOn() throws Exception {
        CatalogRow unshipped = rowOf(cluster.complete(cluster.backup(TestCluster.CRIT, 1)));
        dr.record(row(1, "main"));
        Served next = local("main", 1);

        assertThat(pump.runOnce()).isTrue();

        assertThat(next.pieces()).containsExactly(unshipped.piece(), piece(1));
        assertThat(dr.pieces()).isEqualTo(next.pieces());
    }

    @Test
    void whatIsOverIsDeletedAtBothSites() throws Exception {
        Served main = local("main", 1);
        main.record(row(1, "main"), row(2, "main"));
        var _ = main.database().forget(TestCluster.FIRST, piece(1), "expired");
        JobRecord ending = cluster.complete(cluster.backup(TestCluster.CRIT, 1));
        cluster.expire(ending);
        UUID underWay = ending.row().orElseThrow().piece();
        main.record(new CatalogRow(ending.row().get(), ending.pieceHeader().orElseThrow()));
        var _ = main.database().forget(TestCluster.FIRST, underWay, "expired");
        for (int i = 0; i < 3; i++) {
            assertThat(pump.runOnce()).isTrue();
        }
        for (CatalogDatabase database : List.of(main.database(), dr.database())) {
            assertThat(database.get(piece(1))).isEmpty();
            assertThat(database.get(piece(2))).isPresent();
            assertThat(database.get(underWay)).as("its expiry is in the record").isPresent();
            assertThat(database.status().firstSeq()).isEqualTo(database.lastSeq() + 1);
        }
        // And a third database that has to begin anew is not at a loss.
        assertThat(local("main", 1).pieces()).isEmpty();
        assertThat(pump.runOnce()).isTrue();
    }

    /** A stolen client commits two pieces in one job, and a recovery takes the one that it did not report. */
    @Test
    void twoRowsOfOnePieceAreToldAndHoldUpNobody() throws Exception {
        Served main = local("main", 1);
        assertThat(pump.runOnce()).isTrue();
        main.record(row(1, "main"));
        dr.record(new CatalogRow(row(1, "main").record(), row(9, "main").header()));
        var _ = pump.runOnce();

        assertThat(pump.runOnce()).isTrue();
        assertThat(pump.deferredRowMessages()).hasSize(2);

        missing.add(row(2, "main").header());
        main.record(row(2, "main"), row(3, "main"));
        var _ = pump.runOnce();
        assertThat(pump.runOnce()).as("a row that DR lacks").isFalse();
    }

    /** Rows of a stolen client, whose pieces the other site does not get for weeks. */
    private void unshipped(Served at, String catalog, int first, int count) throws Exception {
        List<CatalogRow> rows = new ArrayList<>();
        for (int n = first; n < first + count; n++) {
            rows.add(row(n, catalog, TestCluster.NONCRIT));
            missing.add(rows.getLast().header());
        }
        var _ = at.database().rebuildFrom(TestCluster.FIRST, rows.stream());
    }

    @ParameterizedTest
    @ValueSource(ints = {60, 600})
    void manyRowsOfOneClientHoldUpNoOther(int rows) throws Exception {
        Served main = local("main", 1);
        assertThat(pump.runOnce()).isTrue();
        unshipped(main, "main", 1_000, rows);
        main.record(row(1, "main"));

        var _ = pump.runOnce();

        assertThat(dr.pieces()).containsExactly(piece(1));
    }

    /** Retention ends so many pieces of a fleet at once. */
    @Test
    void oneRowBeforeManyTombstonesBlocksNoOtherClient() throws Exception {
        Served main = local("main", 1);
        List<CatalogRow> old =
                IntStream.range(100, 600).mapToObj(n -> row(n, "main")).toList();
        var _ = main.database().rebuildFrom(TestCluster.FIRST, old.stream());
        assertThat(pump.runOnce()).isTrue();
        unshipped(main, "main", 1_000, 1);
        for (CatalogRow row : old) {
            var _ = main.database().forget(TestCluster.FIRST, row.piece(), "expired");
        }
        main.record(row(1, "main"));

        var _ = pump.runOnce();

        assertThat(dr.pieces()).containsExactly(piece(1));
    }

    /** Leaves more rows aside than a status tells. */
    private void crowd(Served at, String catalog) throws Exception {
        for (int n = 0; n < 3; n++) {
            unshipped(at, catalog, 1_000 + 40 * n, 40);
            at.record(row(10 + n, catalog));
            var _ = pump.runOnce();
        }
    }

    /** A large backup is overtaken by a small one, and arrives later. */
    private void overtaken(Served at, String catalog) throws Exception {
        missing.add(row(1, catalog).header());
        at.record(row(1, catalog), row(2, catalog));
        var _ = pump.runOnce();
        assertThat(dr.pieces()).contains(piece(2)).doesNotContain(piece(1));
        missing.remove(row(1, catalog).header());
    }

    @Test
    void aRowIsTriedAgainHoweverManyOfAnotherClientAreAside() throws Exception {
        Served main = local("main", 1);
        assertThat(pump.runOnce()).isTrue();
        crowd(main, "main");
        overtaken(main, "main");

        var _ = pumpOfANewLeader().runOnce();

        assertThat(dr.pieces()).contains(piece(1));
    }

    /** Else the sweep takes its entry out of the outbox, too. */
    @Test
    void aRowIsRetriedHoweverManyOfAnotherCatalogAreDeferred() throws Exception {
        Map<String, Served> both = Map.of("main", local("main", 1), "second", local("second", 3));
        assertThat(pump.runOnce()).isTrue();
        Map<String, String> byKey = new TreeMap<>();
        for (var one : both.entrySet()) {
            byKey.put(one.getValue().database().status().database().toString(), one.getKey());
        }
        List<String> names = List.copyOf(byKey.values());
        crowd(both.get(names.getFirst()), names.getFirst());
        overtaken(both.get(names.getLast()), names.getLast());

        var _ = pumpOfANewLeader().runOnce();

        assertThat(dr.pieces()).contains(piece(1));
    }
}
