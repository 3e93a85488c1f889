package io.holdfast.node.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.proto.v1.CollectorStatusReply;
import io.holdfast.agent.proto.v1.GcStanding;
import io.holdfast.catalog.CatalogPiece;
import io.holdfast.catalog.CatalogRow;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.EndedJobPieces;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.retention.GcScheduler.Step;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.TestCluster;
import io.holdfast.node.stores.StoreGcClients;
import io.holdfast.node.stores.StoreGcClients.Response;
import io.holdfast.node.stores.StoreGcClients.Store;
import io.holdfast.replication.state.ExpiredPiece;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.JobTotals;
import io.holdfast.replication.state.ReplicationStatus;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.DeviceResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.ReplicationResource;
import io.holdfast.standard.Site;
import io.holdfast.storage.service.GcClient;
import io.holdfast.transport.wire.WireCodec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** What a store lets go because the other site keeps it, and on what proof. */
class GcOrdersTest {
    private static final Endpoint LOCAL_STORE = Endpoint.parse(TestCluster.STORAGE);
    private static final Endpoint DR_STORE = Endpoint.parse("127.50.4.4:3456");
    private static final Endpoint SECOND = Endpoint.parse("127.10.11.47:6543");

    private final TestCluster cluster = TestCluster.create();
    private final JobRecord job = cluster.markProtected(cluster.complete(cluster.backup(TestCluster.CRIT, 1)));
    private final ChunkId piece = job.pieceHeader().orElseThrow();

    /** The stores that hold the piece, those that answer but know of damage, and those that are silent. */
    private final Set<Endpoint> holding = new HashSet<>(Set.of(LOCAL_STORE, DR_STORE));

    private final Set<Endpoint> damaged = new HashSet<>();
    private final Set<Endpoint> silent = new HashSet<>();

    private Store at(Endpoint endpoint) {
        return StoreGcClients.stores(cluster.lookup()).stream()
                .filter(s -> s.endpoint().equals(endpoint))
                .findFirst()
                .orElseThrow();
    }

    private SurvivingCopyProof holdings() {
        StateQueries lookup = cluster.lookup();
        List<ExpiredPiece> asked = SurvivingCopyProof.keptByOneSite(lookup.state());
        return new SurvivingCopyProof(
                lookup,
                StoreGcClients.stores(lookup).stream()
                        .map(s -> seen(s, asked.size()))
                        .toList(),
                asked);
    }

    private Response seen(Store store, int asked) {
        BitSet bits = new BitSet();
        bits.set(0, asked, holding.contains(store.endpoint()));
        return new Response(
                store,
                silent.contains(store.endpoint())
                        ? Optional.empty()
                        : Optional.of(CollectorStatusReply.newBuilder()
                                .setHeld(WireCodec.bytes(bits, asked))
                                .setSound(!damaged.contains(store.endpoint()))
                                .build()),
                0,
                "");
    }

    private List<ChunkId> letGo(Endpoint store) {
        return holdings().deletablePieces(at(store), _ -> false).stream()
                .map(ExpiredPiece::header)
                .toList();
    }

    // ---------------------------------------------------------------- what no job reported

    @Test
    void aJobDisownsWhatItDidNotReportOnceItHasBeenOverForAWhile() {
        JobRecord open = cluster.backup(TestCluster.CRIT, 2);
        ChunkId another = ChunkId.of(new byte[ChunkId.BYTES]);
        long hour = 3_600_000_000L;
        assertThat(StoreGcClients.endedJobPieces(cluster.state(), job.endedMicros() + hour)
                        .pieces())
                .isEmpty();
        EndedJobPieces ended = StoreGcClients.endedJobPieces(cluster.state(), job.endedMicros() + hour + 1_000_000);
        assertThat(ended.isOrphaned(job.id(), another)).isTrue();
        assertThat(ended.isOrphaned(job.id(), piece)).isFalse();
        assertThat(ended.isOrphaned(open.id(), another)).isFalse();
    }

    /** It may name any piece of its own as the part that it has sent: nothing would ever delete that. */
    @Test
    void aJobThatFailedKeepsNothing() {
        JobRecord failed = cluster.backup(TestCluster.CRIT, 2);
        ChunkId reported = ChunkId.of(new byte[ChunkId.BYTES]);
        cluster.apply(new StateCommand.JobEnded(
                failed.id(),
                JobState.FAILED,
                Optional.empty(),
                Optional.of(reported),
                JobTotals.NONE,
                "",
                Optional.empty()));
        long later = cluster.now() + 2 * 3_600_000_000L;
        assertThat(StoreGcClients.endedJobPieces(cluster.state(), later).isOrphaned(failed.id(), reported))
                .isTrue();
        assertThat(StoreGcClients.endedJobPieces(cluster.state(), later).revoked())
                .isEmpty();

        cluster.apply(cluster.revocation(TestCluster.CRIT));
        EndedJobPieces ended = StoreGcClients.endedJobPieces(cluster.state(), later);
        assertThat(ended.revoked()).containsOnlyKeys(TestCluster.CRIT);
        assertThat(GcClient.toRevokedClients(ended))
                .singleElement()
                .matches(one -> one.getUntilSecond() >= failed.openedMicros() / 1_000_000);
    }

    // ---------------------------------------------------------------- sessions without end

    /** With the ticket of a mere listing a stolen agent kept a store from deleting anything, for good. */
    @Test
    void aSessionEndsAlsoWhenTheRecordDoesNotKnowItsJob() {
        UUID listing = new UUID(1, 1);
        JobRecord open = cluster.backup(TestCluster.CRIT, 2);
        List<UUID> seen = List.of(listing, open.id(), job.id());
        long minute = 60_000_000L;
        long now = job.endedMicros();
        StoreGcClients.UnknownJobs strangers = new StoreGcClients.UnknownJobs();
        assertThat(strangers.staleJobs(cluster.state(), LOCAL_STORE, seen, now)).isEmpty();
        assertThat(strangers.staleJobs(cluster.state(), LOCAL_STORE, seen, now + 10 * minute))
                .isEmpty();
        assertThat(strangers.staleJobs(cluster.state(), DR_STORE, seen, now + 11 * minute))
                .as("seen there just now")
                .containsExactly(job.id());
        assertThat(strangers.staleJobs(cluster.state(), LOCAL_STORE, seen, now + 11 * minute))
                .containsExactly(listing, job.id());
        assertThat(strangers.staleJobs(cluster.state(), LOCAL_STORE, List.of(), now + 12 * minute))
                .isEmpty();
        assertThat(strangers.staleJobs(cluster.state(), LOCAL_STORE, seen, now + 13 * minute))
                .as("it was gone meanwhile")
                .containsExactly(job.id());
    }

    // ---------------------------------------------------------------- the proof

    @Test
    void aStoreLetsGoWhatItsCounterpartWasSeenToHold() {
        assertThat(letGo(LOCAL_STORE)).isEmpty();
        assertThat(SurvivingCopyProof.isNeededAt(cluster.state(), Site.LOCAL)).isFalse();
        cluster.expireAt(Site.LOCAL, job);
        assertThat(SurvivingCopyProof.isNeededAt(cluster.state(), Site.LOCAL)).isTrue();
        assertThat(SurvivingCopyProof.isNeededAt(cluster.state(), Site.DR)).isFalse();
        assertThat(letGo(LOCAL_STORE)).containsExactly(piece);
        assertThat(letGo(DR_STORE)).isEmpty();
        assertThat(holdings().countMissingEverywhere()).isZero();
    }

    @Test
    void weakerEvidenceDoesNotProveTheOtherSitesCopy() {
        cluster.expireAt(Site.LOCAL, job);
        silent.add(DR_STORE);
        assertThat(letGo(LOCAL_STORE)).as("silent").isEmpty();
        silent.clear();
        damaged.add(DR_STORE);
        assertThat(letGo(LOCAL_STORE)).as("damaged").isEmpty();
        damaged.clear();
        holding.remove(DR_STORE);
        assertThat(letGo(LOCAL_STORE)).as("its own copy alone").isEmpty();
        holding.add(DR_STORE);
        cluster.apply(
                new StateCommand.HoldAdd(new UUID(8, 8), job.row().map(r -> r.piece()), Optional.empty(), "a", "r"));
        assertThat(letGo(LOCAL_STORE)).as("on hold").isEmpty();
    }

    @Test
    void aSiteThatWasDeclaredLostProvesNothing() {
        cluster.expireAt(Site.LOCAL, job);
        abandonDr();
        assertThat(letGo(LOCAL_STORE)).isEmpty();
        silent.add(DR_STORE);
        assertThat(holdings().countMissingEverywhere()).isZero();
        holding.clear();
        assertThat(holdings().countMissingEverywhere()).isEqualTo(1);
    }

    private void abandonDr() {
        cluster.apply(new StateCommand.ReplStateChange(new ReplicationStatus(ReplicationStatus.Mode.ASYNC, 1, 1)));
        cluster.apply(new StateCommand.AbandonSite(Site.DR, "ada", "fire"));
    }

    @Test
    void whatNoStoreHoldsIsCountedOnceAllHaveAnswered() {
        cluster.expireAt(Site.LOCAL, job);
        holding.clear();
        assertThat(holdings().countMissingEverywhere()).isEqualTo(1);
        silent.add(DR_STORE);
        assertThat(holdings().countMissingEverywhere()).isZero();
    }

    @Test
    void everyStoreThatSharesACounterpartIsAsked() {
        cluster.put(new DeviceResource("disk2", "127.10.11.46", SECOND, TestCluster.LOCATION)
                        .toResource(new UUID(0x64, 3)))
                .put(new ReplicationResource(SECOND, DR_STORE).toResource(new UUID(0x4e, 9)));
        cluster.expireAt(Site.DR, job);
        holding.remove(LOCAL_STORE);
        assertThat(letGo(DR_STORE)).isEmpty();
        holding.add(SECOND);
        assertThat(letGo(DR_STORE)).containsExactly(piece);
    }

    // ---------------------------------------------------------------- orders

    /** The local store, to which two marks have happened already: the piece is a fossil, and confirmed. */
    private final class Local implements StoreGcDriver.Orders {
        private final Set<ChunkId> fossils = new HashSet<>(Set.of(piece));
        private final List<String> did = new ArrayList<>();
        private boolean marks = true;
        private Runnable duringTheMark = () -> {};

        @Override
        public Optional<StoreGcDriver.Known> gatherInputs() {
            return Optional.of(holdings().toInputs(at(LOCAL_STORE), _ -> false, 0, GcStanding.getDefaultInstance()));
        }

        @Override
        public boolean mark(StoreGcDriver.Known known) {
            did.add("mark");
            duringTheMark.run();
            if (marks) {
                fossils.retainAll(known.expired());
            }
            return marks;
        }

        @Override
        public void sweep(StoreGcDriver.Known known) {
            did.add("sweep");
            if (!fossils.isEmpty()) {
                holding.remove(LOCAL_STORE);
            }
        }

        /** The round after the second mark. */
        Local round() throws InterruptedException {
            Step step = GcScheduler.nextStep(
                    10,
                    false,
                    false,
                    List.of(new GcScheduler.Fossils(0, 0, true)),
                    Duration.ZERO,
                    Duration.ofHours(1),
                    Optional.of(9L),
                    Optional.empty());
            assertThat(step).isEqualTo(Step.SWEEP);
            StoreGcDriver.execute(step, false, this);
            return this;
        }
    }

    @Test
    void aSweepComesAfterAMarkOnNewProof() throws Exception {
        cluster.expireAt(Site.LOCAL, job);
        assertThat(new Local().round().did).containsExactly("mark", "sweep");
        assertThat(holding).containsExactly(DR_STORE);
    }

    @Test
    void theLastCopyStaysWhenItsKeeperLostItAfterTheSecondMark() throws Exception {
        cluster.expireAt(Site.LOCAL, job);
        holding.remove(DR_STORE);
        assertThat(new Local().round().did).containsExactly("mark", "sweep");
        assertThat(holding).containsExactly(LOCAL_STORE);
    }

    @Test
    void aPieceStaysWhenTheSiteThatKeepsItIsDeclaredLost() throws Exception {
        cluster.expireAt(Site.LOCAL, job);
        abandonDr();
        var _ = new Local().round();
        assertThat(holding).contains(LOCAL_STORE);
    }

    @Test
    void aPieceStaysWhenTheOtherSiteLosesItDuringTheMark() throws Exception {
        cluster.expireAt(Site.LOCAL, job);
        Local local = new Local();
        local.duringTheMark = () -> holding.remove(DR_STORE);
        assertThat(local.round().did).containsExactly("mark");
        assertThat(holding).containsExactly(LOCAL_STORE);
        assertThat(local.round().did).containsExactly("mark", "mark", "sweep");
        assertThat(holding).containsExactly(LOCAL_STORE);
    }

    @Test
    void nothingIsSweptWhenTheMarkWasNotDone() throws Exception {
        cluster.expireAt(Site.LOCAL, job);
        Local local = new Local();
        local.marks = false;
        assertThat(local.round().did).containsExactly("mark");
        assertThat(holding).contains(LOCAL_STORE);
    }

    @Test
    void whereNoSiteKeepsAnythingAloneTheSweepComesByItself() throws Exception {
        Local local = new Local();
        assertThat(local.round().did).containsExactly("sweep");
        local.did.clear();
        StoreGcDriver.execute(Step.MARK, false, local);
        assertThat(local.did).containsExactly("mark");
        local.did.clear();
        StoreGcDriver.execute(Step.MARK, true, local);
        assertThat(local.did).containsExactly("mark", "sweep");
        local.did.clear();
        StoreGcDriver.execute(Step.NOTHING, true, local);
        assertThat(local.did).isEmpty();
    }

    /** An agent reports in the moment in which its leader is cut off: the row is written, the job's end is not. */
    @Test
    void aPieceThatACatalogListsIsNotLeftToNobody() {
        JobRecord cut = cluster.backup(TestCluster.CRIT, 2);
        CatalogRow row =
                new CatalogRow(JobPlanner.catalogRow(cluster.lookup(), cut, 1, Map.of()), TestCluster.chunkId(2));
        List<CatalogPiece> listed = List.of(new CatalogPiece(row, Optional.empty()));
        assertThat(OrphanCatalogRowAdopter.unrecordedJobs(cluster.state(), listed))
                .as("while it runs")
                .isEmpty();
        cluster.end(cut, JobState.CANCELLED, "Interrupted");

        OrphanCatalogRowAdopter.unrecordedJobs(cluster.state(), listed)
                .forEach(found -> cluster.apply(
                        new StateCommand.PieceRecovered(found, TestCluster.mbr().lineage())));

        assertThat(StoreGcClients.endedJobPieces(cluster.state(), Long.MAX_VALUE)
                        .isOrphaned(cut.id(), row.header()))
                .isFalse();
        assertThat(cluster.job(cut.id()).isUnprotectedPiece()).isTrue();
        assertThat(OrphanCatalogRowAdopter.unrecordedJobs(cluster.state(), listed))
                .isEmpty();
    }
}
