package io.holdfast.node.retention;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.agent.proto.v1.GcStanding;
import io.holdfast.catalog.CatalogFilter;
import io.holdfast.chunk.ChunkId;
import io.holdfast.node.api.EndingView;
import io.holdfast.node.api.ExpiryView;
import io.holdfast.node.api.HoldView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.state.CatalogResponses;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.RealSites;
import io.holdfast.node.state.RealSites.Piece;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.TestCluster;
import io.holdfast.node.state.Timing;
import io.holdfast.node.stores.CatalogReplicator;
import io.holdfast.node.stores.StoreGcClients;
import io.holdfast.replication.state.ExpiredPiece;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a client has left behind, from the operator's word to the sweep: real stores, catalogs and record. */
@Tag("slow")
class LeftoverPiecesTest {
    private static final Duration WEEK = Duration.ofDays(7);

    @TempDir
    Path temp;

    private RealSites sites;
    private RaftClusterStateStore log;
    private NodeRpcClients peers;
    private RetentionService retention;

    @BeforeEach
    void serve() throws IOException {
        sites = new RealSites(temp);
    }

    @AfterEach
    void end() throws IOException {
        sites.close();
    }

    private void lead() throws Exception {
        log = sites.lead();
        peers = sites.peers();
        retention = new RetentionService(
                log, peers, JobRecord::isProtected, WEEK, Duration.ofDays(1), InstantSource.system());
    }

    private List<UUID> expireClient() {
        return retention.expire(new Requests.Expire(List.of(), "ada", "stolen", "crit")).stream()
                .map(ExpiryView::piece)
                .toList();
    }

    private void aWeekLater() {
        retention.executePendingExpiries(Instant.now().plus(WEEK).plusSeconds(1).toEpochMilli() * 1_000);
    }

    private static UUID name(Piece piece) {
        return ExpiredPiece.unlistedId(piece.row().header());
    }

    private void collect() throws InterruptedException {
        StateQueries lookup = StateQueries.of(log.state());
        TombstoneWriter tombstones = new TombstoneWriter(log, peers);
        tombstones.writeTombstones(lookup, log.state().expiries());
        StoreGcClients collectors = new StoreGcClients("l1", log, peers, InstantSource.system());
        GcStanding calm =
                GcStanding.newBuilder().setSettled(true).setRole("ACTIVE").build();
        for (StoreGcClients.Store store : StoreGcClients.stores(lookup)) {
            Set<ChunkId> expired = new SurvivingCopyProof(lookup, List.of(), List.of())
                    .toInputs(store, piece -> tombstones.hasTombstone(store.site(), piece), 0, calm)
                    .expired();
            assertThat(collectors.mark(List.of(store), 0, expired)).containsExactly(store);
            assertThat(collectors.mark(List.of(store), 0, expired)).containsExactly(store);
            collectors.sweep(List.of(store), 0, calm);
        }
    }

    @Test
    void whatNobodyListsIsSweptUnlessItIsTakenBackOrListedMeanwhile() throws Exception {
        Piece left = sites.ofNoJob(TestCluster.CRIT, 1);
        Piece takenBack = sites.ofNoJob(TestCluster.CRIT, 2);
        Piece rebuilt = sites.ofNoJob(TestCluster.CRIT, 3);
        Piece listed = sites.ofNoJob(TestCluster.CRIT, 4);
        Piece twin = sites.ofNoJob(TestCluster.CRIT, 4);
        Piece anothers = sites.ofNoJob(TestCluster.NONCRIT, 5);
        Piece running = sites.piece(sites.cluster.backup(TestCluster.CRIT, 6));
        Piece[] all = {left, takenBack, rebuilt, listed, twin, anothers, running};
        sites.local.stores(all).lists(listed);
        sites.dr.stores(all);
        lead();

        assertThat(expireClient()).containsExactlyInAnyOrder(name(left), name(takenBack), name(rebuilt), name(twin));
        collect();
        assertThat(all).as("within the week").allMatch(sites.local::holds);
        var _ = retention.undelete(new Requests.TakeBack(List.of(name(takenBack)), "ada", ""));
        sites.local.lists(rebuilt);
        aWeekLater();
        collect();

        for (RealSites.Place place : List.of(sites.local, sites.dr)) {
            assertThat(all).filteredOn(piece -> !place.holds(piece)).containsExactly(left, twin);
        }
        assertThat(log.state().pendingExpiries()).isEmpty();
    }

    @Test
    void aCatalogThatIsNewOrSilentEndsNoBackup() throws Exception {
        Piece backup = sites.ofNoJob(TestCluster.CRIT, 1);
        Piece left = sites.ofNoJob(TestCluster.CRIT, 2);
        sites.local.stores(backup, left);
        sites.dr.stores(backup).lists(backup);
        sites.cluster.apply(sites.cluster.pass(Duration.ofHours(1)).revocation(TestCluster.CRIT));
        lead();

        assertThat(expireClient()).containsExactly(name(left));

        sites.dr.catalogHost().abort();
        assertThatThrownBy(this::expireClient).hasMessageContaining("did not answer");
        aWeekLater();
        assertThat(log.state().expiries()).isEmpty();
    }

    @Test
    void aRevokedClientsPiecesThatOnlyThePassiveSiteHasAreTakenInAndEnded() throws Exception {
        Piece handedOver = sites.completed(1);
        JobRecord job = sites.cluster.backup(TestCluster.CRIT, 2);
        Piece interrupted = sites.piece(job);
        sites.cluster.end(job, JobState.CANCELLED, "the leader was lost");
        Piece unheardOf = sites.ofNoJob(TestCluster.CRIT, 3);
        Piece[] all = {handedOver, interrupted, unheardOf};
        lead();
        CatalogReplicator pump = new CatalogReplicator(
                log::state, peers, Timing.REAL.with(Timing.Wait.CATALOG_SWEEP, Duration.ofDays(1)));
        assertThat(pump.runOnce()).isTrue();
        sites.dr.stores(all).lists(all);
        assertThatThrownBy(this::expireClient).as("they are on their way").hasMessageContaining("No store");

        log.submit(sites.cluster.pass(Duration.ofHours(1)).revocation(TestCluster.CRIT));
        var _ = retention.expireDue(TestCluster.START, true, (_, _, _) -> Set.of());
        assertThat(log.state().unprotectedPieces()).hasSize(3);
        assertThat(log.state().awaitedPieces()).isEmpty();

        assertThat(expireClient()).containsExactlyInAnyOrder(handedOver.id(), interrupted.id(), unheardOf.id());
        aWeekLater();
        assertThat(log.state().unprotectedPieces()).isEmpty();
        assertThat(pump.runOnce()).isTrue();
        collect();
        assertThat(pump.runOnce()).isTrue();
        collect();
        assertThat(all).noneMatch(sites.dr::holds);
        assertThat(sites.dr
                        .catalog()
                        .list(CatalogFilter.all(), Optional.empty(), 9)
                        .pieces())
                .isEmpty();
        assertThat(CatalogResponses.pieces(peers, StateQueries.of(log.state())).requireAll())
                .isEmpty();
    }

    @Test
    void aRowOfThePassiveSiteIsEndedByName() throws Exception {
        Piece there = sites.ofNoJob(TestCluster.CRIT, 1);
        sites.dr.stores(there).lists(there);
        lead();
        assertThat(retention.expire(new Requests.Expire(List.of(there.id()), "ada", "", null)))
                .extracting(ExpiryView::piece)
                .containsExactly(there.id());
    }

    private void retentionOnDay(int day) throws InterruptedException {
        long now = TestCluster.START + day * 86_400 * TestCluster.SECOND;
        retention.executePendingExpiries(now);
        var _ = retention.expireDue(now, true, (_, _, _) -> Set.of());
    }

    @Test
    void whatRetentionEndsCanBeTakenBackForADay() throws Exception {
        Piece ended = sites.completed(1);
        Piece takenBack = sites.completed(2);
        Piece newest = sites.completed(3);
        sites.local.stores(ended, takenBack, newest).lists(ended, takenBack, newest);
        lead();
        retentionOnDay(500);
        retentionOnDay(1);
        assertThat(retention.pendingExpiries())
                .as("the policy keeps them again")
                .isEmpty();

        retentionOnDay(500);
        assertThat(retention.pendingExpiries())
                .extracting(EndingView::id)
                .containsExactlyInAnyOrder(ended.id(), takenBack.id());
        var _ = retention.undelete(new Requests.TakeBack(List.of(takenBack.id()), "ada", ""));
        retentionOnDay(501);

        assertThat(log.state().expiries()).extracting(ExpiredPiece::piece).containsExactly(ended.id());
        var holds = new LegalHoldService(log, retention, Duration.ZERO, InstantSource.system());
        assertThat(holds.holds()).extracting(HoldView::piece).containsExactly(takenBack.id());
        assertThat(retention.pendingExpiries()).isEmpty();
    }
}
