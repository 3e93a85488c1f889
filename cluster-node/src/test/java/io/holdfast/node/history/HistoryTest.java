package io.holdfast.node.history;

import static io.holdfast.node.state.TestCluster.CRIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.holdfast.catalog.BackupHistoryStore;
import io.holdfast.catalog.CatalogDatabase;
import io.holdfast.catalog.CatalogDatabaseConfig;
import io.holdfast.catalog.CatalogException;
import io.holdfast.catalog.CatalogPiece;
import io.holdfast.catalog.CatalogRow;
import io.holdfast.catalog.proto.v1.AddHistoryRequest;
import io.holdfast.catalog.proto.v1.ReadHistoryReply;
import io.holdfast.catalog.proto.v1.ReadHistoryRequest;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.FeedApi;
import io.holdfast.node.api.HistoryApi;
import io.holdfast.node.api.HistoryView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.Outcomes;
import io.holdfast.node.api.PlanRun;
import io.holdfast.node.api.Recoverability;
import io.holdfast.node.api.RecoveryEvent;
import io.holdfast.node.api.RecoveryText;
import io.holdfast.node.api.RunMode;
import io.holdfast.node.api.Sizes;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.client.ApiJson;
import io.holdfast.node.console.AnswerOrError;
import io.holdfast.node.console.dr.StoragePage;
import io.holdfast.node.init.SealingKey;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.jobs.ScheduledJobIds;
import io.holdfast.node.plans.RunRules;
import io.holdfast.node.plans.RunStore;
import io.holdfast.node.plans.TestRuns;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.EndReason;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Job;
import io.holdfast.standard.OwnerResource;
import io.holdfast.standard.RestoreSpec;
import io.holdfast.standard.Rights;
import io.holdfast.standard.Site;
import io.holdfast.standard.Uuid7;
import io.holdfast.transport.wire.RemoteException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Real catalog databases of two sites, and the record as a value. */
@Tag("slow")
class HistoryTest {
    @TempDir
    Path temp;

    private final List<Database> all = new ArrayList<>();
    private TestCluster cluster = TestCluster.create();
    private final InstantSource clock = () -> Instant.ofEpochMilli(cluster.now() / 1000);
    private Database local;
    private Database dr;
    private HistoryWriter leader = newLeader();
    private long used;
    private Site silentSite = Site.WITNESS;

    private final class Database implements BackupHistoryStore {
        final CatalogDatabase sql;
        boolean dead;
        boolean isOld;
        int writes;

        Database() throws IOException {
            sql = CatalogDatabase.open(CatalogDatabaseConfig.embedded(Files.createTempDirectory(temp, "c")));
            all.add(this);
        }

        @Override
        public void addHistory(AddHistoryRequest.Builder news) throws RemoteException {
            writes++;
            var request = isOld ? news.clone().clearEvents() : news;
            var _ = answer(() -> sql.addHistory(cluster.state().epoch(), request.build()));
        }

        @Override
        public Optional<CatalogPiece> get(UUID piece) throws RemoteException {
            return answer(() -> sql.get(piece));
        }

        @Override
        public ReadHistoryReply readHistory(ReadHistoryRequest.Builder question) throws RemoteException {
            return answer(() -> sql.readHistory(question.build()).toBuilder()
                    .setKeepsEvents(!isOld)
                    .build());
        }

        private <T> T answer(Callable<T> call) throws RemoteException {
            if (dead) {
                throw new RemoteException.Unknown("dead", new IOException());
            }
            try {
                return call.call();
            } catch (Exception e) {
                throw new AssertionError(e);
            }
        }
    }

    @BeforeEach
    void open() throws IOException {
        local = new Database();
        dr = new Database();
        // These clients' ids tell no time of birth: their plan begins here.
        cluster.set(TestCluster.NIGHTLY, Map.of("cron", "0 2 * * *"));
    }

    @AfterEach
    void close() {
        all.forEach(database -> database.sql.close());
    }

    private BackupHistoryStore at(Endpoint endpoint) {
        return endpoint.host().startsWith("127.10.") ? local : dr;
    }

    private List<StatusView.Store> stores() {
        return List.of(new StatusView.Store("local", TestCluster.STORAGE, true, used, 0, 10_000, -1, null, null, null));
    }

    private HistoryWriter newLeader() {
        return new HistoryWriter(
                () -> cluster.state(),
                this::at,
                this::stores,
                new EvidenceWriter(_ -> List.of(), command -> cluster.apply(command)),
                clock);
    }

    private HistoryService node(Site site) {
        return new HistoryService(
                site,
                () -> cluster.state(),
                this::at,
                this::stores,
                () -> JobRecord::isProtected,
                _ -> true,
                _ -> Stream.empty(),
                other -> other == silentSite,
                clock);
    }

    private HistoryView.Client crit(Site site) {
        return node(site).history(new HistoryApi.Period("crit", 4)).clients().getFirst();
    }

    private void roundAfter(Duration time) {
        cluster.pass(time);
        leader.runRound();
    }

    private JobRecord backUp(int number) throws CatalogException {
        JobRecord job = cluster.complete(cluster.backup(CRIT, number));
        local.sql.record(
                TestCluster.FIRST,
                new CatalogRow(job.row().orElseThrow(), job.pieceHeader().orElseThrow()));
        return job;
    }

    private List<RecoveryEvent> events(Site site) {
        return node(site).recoveries(new HistoryApi.Days(400)).events();
    }

    private PlanRun planTest(PlanRun.State end) {
        PlanRun run = TestRuns.of(cluster, RunMode.TEST, end, List.of());
        cluster.apply(new RunStore.Stored(run, StateCommand.ANY_VERSION).update(run));
        return run;
    }

    @Test
    void aRunLeavesTheClusterStateOnlyWhenTheHistoryHasIt() throws Exception {
        local.dead = true;
        dr.dead = true;
        Stream.generate(() -> planTest(PlanRun.State.COMPLETE)).limit(5).forEach(_ -> leader.runRound());
        assertThat(RunStore.all(cluster.state())).hasSize(5);
        assertThat(node(Site.DR).recoveries(new HistoryApi.Days(1)).unknown()).startsWith("No catalog answers");

        local.dead = false;
        dr.dead = false;
        assertThat(events(Site.DR)).as("before the leader has written them").hasSize(5);
        leader.runRound();
        assertThat(RunStore.all(cluster.state())).hasSize(3);

        local.dead = true;
        cluster = cluster.failover(new Epoch(2, Site.DR), cluster.now());
        newLeader().runRound();
        cluster.pass(Duration.ofDays(360));
        local = new Database();
        newLeader().runRound();
        dr.dead = true;
        assertThat(events(Site.LOCAL))
                .extracting(RecoveryText::title)
                .hasSize(6)
                .startsWith("failover to dr", "test of shop at dr");
    }

    @Test
    void whatTheLostSiteAloneKnewComesBackWithIt() {
        PlanRun open = planTest(PlanRun.State.RUNNING);
        TestCluster atDr = cluster.failover(new Epoch(2, Site.DR));
        dr.dead = true;
        cluster.apply(RunStore.require(cluster.state(), open.id())
                .update(open.with(PlanRun.State.COMPLETE, Moment.of(cluster.now()), open.tasks())));
        planTest(PlanRun.State.FAILED);
        leader.runRound();

        local.dead = true;
        dr.dead = false;
        cluster = atDr;
        cluster.apply(RunStore.require(cluster.state(), open.id())
                .update(RunRules.cancel(open, "Cancelled", Moment.of(cluster.now()))));
        leader = newLeader();
        leader.runRound();
        assertThat(events(Site.DR)).extracting(RecoveryText::result).containsExactly("complete", "cancelled");

        local.dead = false;
        roundAfter(Duration.ofMinutes(1));
        assertThat(events(Site.DR))
                .containsExactlyInAnyOrderElementsOf(events(Site.LOCAL))
                .extracting(RecoveryText::result)
                .containsExactlyInAnyOrder("complete", "failed", "passed");
    }

    @Test
    void aCatalogOfTheOldReleaseGetsTheEventsOnceItIsUpgraded() throws Exception {
        local.isOld = true;
        dr.isOld = true;
        Stream.generate(() -> planTest(PlanRun.State.COMPLETE)).limit(4).forEach(_ -> leader.runRound());
        assertThat(RunStore.all(cluster.state())).hasSize(4);
        assertThat(node(Site.DR).recoveries(new HistoryApi.Days(1)).unknown()).isNotNull();

        dr.isOld = false;
        roundAfter(Duration.ofMinutes(1));
        assertThat(RunStore.all(cluster.state())).hasSize(3);
        assertThat(events(Site.LOCAL)).hasSize(4);

        local.isOld = false;
        roundAfter(Duration.ofMinutes(1));
        dr.dead = true;
        assertThat(events(Site.LOCAL)).hasSize(4);
    }

    @Test
    void aDayKeepsItsRpoAndItsTarget() throws Exception {
        cluster.set(TestRuns.POLICY, Map.of("rpo", "6h"));
        backUp(1);
        roundAfter(Duration.ofHours(9));
        backUp(2);
        roundAfter(Duration.ofHours(5));
        backUp(3);
        roundAfter(Duration.ofHours(12));
        cluster.set(TestRuns.POLICY, Map.of("rpo", "2d"));
        cluster.pass(Duration.ofHours(1));
        newLeader().runRound();

        local.dead = true;
        assertThat(node(Site.DR).recoveries(new HistoryApi.Days(3)).rpoDays())
                .extracting(day -> day.date() + " " + RecoveryText.word(day.verdict()) + " "
                        + day.targets().size())
                .containsExactly("2023-11-14 met 1", "2023-11-15 missed 1", "2023-11-16 missed 2");
    }

    @Test
    void aRunCountsOnceWhoeverLeadsAndOutlivesItsPiece() throws Exception {
        HistoryService node = node(Site.DR);
        JobRecord good = backUp(1);
        cluster.end(cluster.backup(CRIT, 2), JobState.FAILED, "no");
        cluster.complete(cluster.backup(CRIT, 3), 1, Map.of(JobRecord.MISSING_SOURCES_KEY, "/data"));
        leader.runRound();
        assertThat(node.history(HistoryApi.Period.MONTH).total()).isEqualTo(new Outcomes(1, 0, 0, 2, 0, 0, 500));

        cluster.expire(cluster.markProtected(good));
        leader.runRound();
        newLeader().runRound();
        assertThat(node.history(HistoryApi.Period.MONTH).total())
                .isEqualTo(new Outcomes(1, 1, 0, 2, 0, 0, 500))
                .isEqualTo(crit(Site.LOCAL).last24h());

        int writes = local.writes;
        roundAfter(Duration.ofMinutes(10));
        assertThat(local.writes).as("a quiet leader writes nothing").isEqualTo(writes);
    }

    @Test
    void theSumsOfADayOutliveItsJobsInTheRecord() throws Exception {
        JobRecord good = cluster.markProtected(backUp(1));
        leader.runRound();
        for (int n = 0; n < ClusterState.MAX_JOBS; n++) {
            Job later = new Job(
                    Uuid7.of(cluster.now() / 1000 + n, 1, 1),
                    Optional.empty(),
                    good.job().pairs());
            cluster.end(cluster.open(later, "restore", new UUID(7, n), ""), JobState.CANCELLED, "");
        }
        assertThat(cluster.state().job(good.id())).isEmpty();

        leader.runRound();
        newLeader().runRound();

        assertThat(crit(Site.DR).total())
                .extracting(Outcomes::good, Outcomes::atBoth, Outcomes::storedBytes)
                .containsExactly(1L, 1L, 250L);
    }

    @Test
    void bothSidesOfAForkComeTogetherAndFillANewDatabase() throws Exception {
        JobRecord running = cluster.backup(CRIT, 1);
        TestCluster forked = cluster.failover(new Epoch(2, Site.DR));
        dr.dead = true;
        cluster.complete(running);
        cluster.end(cluster.backup(CRIT, 2), JobState.FAILED, "DR never hears of it");
        leader.runRound();

        cluster = forked;
        dr.dead = false;
        local.dead = true;
        leader = newLeader();
        cluster.complete(cluster.backup(CRIT, 3));
        leader.runRound();
        assertThat(crit(Site.DR).total()).isEqualTo(new Outcomes(1, 0, 0, 0, 0, 1, 250));

        local.dead = false;
        roundAfter(Duration.ofMinutes(1));
        Outcomes together = new Outcomes(2, 0, 0, 1, 0, 0, 500);
        assertThat(List.of(crit(Site.DR).total(), crit(Site.LOCAL).total())).containsOnly(together);

        dr = new Database();
        roundAfter(Duration.ofMinutes(1));
        assertThat(crit(Site.DR).total()).isEqualTo(together);
    }

    @Test
    void whatNobodyStartedIsMissedUntilItIsMadeUpFor() {
        roundAfter(Duration.ofDays(3));
        assertThat(crit(Site.DR).strip()).isEqualTo("nmmm");
        assertThat(crit(Site.DR).last24h().missed()).isOne();
        assertThat(crit(Site.DR).trouble()).contains("was missed");

        UUID id = ScheduledJobIds.jobId(
                CRIT, Instant.parse("2023-11-17T02:00:00Z").toEpochMilli());
        cluster.complete(cluster.open(
                JobPlanner.backup(cluster.lookup(), cluster.lookup().client("crit"), id, TestCluster.pieceId(1)),
                "backup",
                CRIT,
                "full"));
        cluster.set(TestCluster.NIGHTLY, Map.of("cron", "0 * * * *"));
        new HistoryWriter(
                        () -> cluster.reread().state(),
                        this::at,
                        this::stores,
                        new EvidenceWriter(_ -> List.of(), _ -> {}),
                        clock)
                .runRound();

        assertThat(crit(Site.DR).strip()).isEqualTo("nmml");
        assertThat(crit(Site.DR).total().missed())
                .as("a new plan misses nothing of the past")
                .isEqualTo(2);
        assertThat(node(Site.DR).history(HistoryApi.Period.MONTH).clients())
                .extracting(HistoryView.Client::name)
                .containsExactly("noncrit", "crit");
    }

    @Test
    void anIncompleteBackupAfterTheNewestGoodOneIsNoPoint() throws Exception {
        var _ = backUp(1);
        roundAfter(Duration.ofMinutes(10));
        JobRecord empty = cluster.complete(cluster.backup(CRIT, 2), 0, Map.of(JobRecord.MISSING_SOURCES_KEY, "/data"));
        local.sql.record(
                TestCluster.FIRST,
                new CatalogRow(empty.row().orElseThrow(), empty.pieceHeader().orElseThrow()));
        assertThat(sentence()).startsWith("Can be restored from one backup, 22:13 UTC today, at one site only.");
    }

    @Test
    void theSentenceFollowsWhatCanBeRestoredAndSilenceIsNamed() throws Exception {
        assertThat(sentence()).startsWith("Cannot be restored");
        JobRecord first = backUp(1);
        assertThat(sentence()).startsWith("Can be restored from one backup, 22:13 UTC today, at one site only.");
        cluster.markProtected(first);
        roundAfter(Duration.ofMinutes(10));
        JobRecord second = backUp(2);
        assertThat(sentence())
                .contains("any of 2 backups up to 22:23 UTC today; the newest is at one site only, 1 backup at both.");
        cluster.markProtected(second);
        assertThat(sentence()).contains(", at both sites. The time for a full restore");
        cluster.expireAt(Site.LOCAL, first);
        assertThat(sentence()).contains("at both sites except for 1 backup.");

        local.dead = true;
        assertThat(crit(Site.LOCAL).total().good()).as("from the other site").isOne();
        dr.dead = true;
        cluster.expire(second);
        leader.runRound();
        assertThat(node(Site.LOCAL).history(HistoryApi.Period.MONTH).unknown()).contains("127.50.4.4:9873");
        assertThat(sentence()).startsWith("Can be restored up to 22:13 UTC today, at one site only.");

        dr.dead = false;
        leader.runRound();
        assertThat(crit(Site.DR).total().good()).isEqualTo(2);
    }

    private String sentence() {
        return Recoverability.of(crit(Site.LOCAL), clock.instant().atZone(ZoneId.of("UTC")))
                .text();
    }

    @Test
    void aStoreIsFullWhenItsGrowthHasUsedUpWhatIsFree() {
        leader.runRound();
        used = 50_000;
        roundAfter(Duration.ofDays(1));
        assertThat(node(Site.DR).storeForecasts().getFirst().sentence()).startsWith("No forecast");
        used += 2_000;
        roundAfter(Duration.ofDays(2));
        assertThat(node(Site.DR).storeForecasts().getFirst().sentence())
                .isEqualTo("Full about 27 November 2023, at 1.0 kB a day as in the last 2 days");
        used = 40_000;
        assertThat(node(Site.DR).storeForecasts().getFirst().full()).isNull();
    }

    @Test
    void sumsAreOfTheClientsThatTheCallerMaySee() throws Exception {
        backUp(1);
        leader.runRound();
        for (var seen : Map.of("daily", 1L, "web", 0L).entrySet()) {
            Caller caller = Caller.operator("eve", Rights.parse("viewer:group=" + seen.getKey()), "");
            HistoryView view = ScopedValue.where(Caller.CURRENT, caller)
                    .call(() -> node(Site.LOCAL).history(HistoryApi.Period.MONTH));
            assertThat(view.days().getLast().outcomes().good()).isEqualTo(seen.getValue());
        }
    }

    private final SealingKey seal = SealingKey.random(new SecureRandom());

    private FeedApi.Page feed(String cursor, Long system) {
        return new PortalJobFeed(() -> cluster.state(), this::at, seal, clock).runs(new FeedApi.Ask(cursor, system));
    }

    private void own(UUID client) {
        cluster.put(new OwnerResource("finance", List.of(), Optional.empty(), Optional.empty())
                        .toResource(new UUID(9, 3)))
                .set(client, Map.of("owner", "finance"));
    }

    @Test
    void theFeedHasNumbersOfOwnedClientsAloneAndTheirPastWhenAsked() throws Exception {
        own(CRIT);
        JobRecord backup = backUp(1);
        cluster.complete(cluster.backup(TestCluster.NONCRIT, 2));
        StateQueries.Client other = cluster.lookup().client("noncrit");
        for (boolean dryRun : List.of(true, false)) {
            cluster.end(
                    cluster.open(
                            JobPlanner.restore(
                                    backup.row().orElseThrow(),
                                    other,
                                    RestoreSpec.to("/x").with(RestoreSpec.Flag.DRY_RUN, dryRun),
                                    TestCluster.jobId(dryRun ? 3 : 4)),
                            "restore",
                            other.id(),
                            ""),
                    JobState.COMPLETE,
                    "");
        }
        leader.runRound();
        FeedApi.Page first = feed("", null);
        long crit = PortalJobFeed.opaqueId(seal, CRIT);
        assertThat(Set.copyOf(first.runs()))
                .extracting(FeedApi.Run::system, FeedApi.Run::outcome, FeedApi.Run::millis, FeedApi.Run::bytes)
                .containsExactlyInAnyOrder(
                        tuple(crit, FeedApi.Outcome.GOOD, 1000L, 1000L),
                        tuple(crit, FeedApi.Outcome.RESTORED, 1000L, 0L));
        assertThat(ApiJson.print(first))
                .doesNotContain(
                        "crit", "finance", "/data", CRIT.toString(), backup.id().toString());
        long noncrit = PortalJobFeed.opaqueId(seal, TestCluster.NONCRIT);
        assertThat(feed("", noncrit).runs()).isEmpty();

        own(TestCluster.NONCRIT);
        FeedApi.Page next = feed(first.cursor(), null);
        assertThat(next.runs()).isEmpty();
        assertThat(next.roster()).isNotEqualTo(first.roster());
        assertThat(Set.copyOf(feed("", noncrit).runs()))
                .extracting(FeedApi.Run::system)
                .containsExactly(noncrit);
    }

    @Test
    void aCursorOutlivesASiteAndGetsWhatThatAloneKnewWhenItIsBack() throws Exception {
        own(CRIT);
        backUp(1);
        leader.runRound();
        String cursor = feed("", null).cursor();
        TestCluster forked = cluster.failover(new Epoch(2, Site.DR));
        dr.dead = true;
        cluster.end(cluster.backup(CRIT, 2), JobState.FAILED, "DR never hears of it");
        leader.runRound();

        cluster = forked;
        dr.dead = false;
        local.dead = true;
        cluster.end(cluster.backup(CRIT, 3), JobState.CANCELLED, "");
        newLeader().runRound();
        FeedApi.Page atDr = feed(cursor, null);
        assertThat(atDr.runs()).extracting(FeedApi.Run::outcome).containsExactly(FeedApi.Outcome.CANCELLED);
        local.dead = false;
        assertThat(feed(atDr.cursor(), null).runs())
                .extracting(FeedApi.Run::outcome)
                .containsExactly(FeedApi.Outcome.FAILED);
        local.dead = true;
        dr.dead = true;
        assertThatThrownBy(() -> feed(cursor, null)).hasMessage("No catalog answers");
    }

    @Test
    void nothingIsAtBothSitesWhileOneIsLost() throws Exception {
        cluster.markProtected(backUp(1));
        silentSite = Site.DR;
        assertThat(sentence())
                .contains("now at the local site only: DR does not answer")
                .doesNotContain("both");
    }

    @Test
    void storageShowsTheSizeOfAllBackupsBesideTheirSizeOnDisk() throws Exception {
        long size = backUp(1).row().orElseThrow().sizeBytes()
                + backUp(2).row().orElseThrow().sizeBytes();
        assertThat(crit(Site.LOCAL).backupBytes()).isPositive().isEqualTo(size);
        StoragePage page = new StoragePage(
                List.of(new StatusView.Store("local", "s", true, size / 2, size / 2, size / 2, -1, null, null, null)),
                List.of(),
                List.of(),
                null,
                null,
                null,
                null,
                null,
                new AnswerOrError<>(node(Site.LOCAL).history(HistoryApi.Period.MONTH), null));
        assertThat(page.savingsSummary("local")).contains(Sizes.of(size), Sizes.of(size / 2), "2.0 to 1");
        assertThat(page.savingsSummary("dr")).contains("not known");
    }

    @Test
    void aRefusedRestoreDoesNotCountAsFailed() throws Exception {
        JobRecord backup = backUp(1);
        assertThat(HistoryRunExtractor.outcome(failedRestore(backup, 2, "/x is not empty", EndReason.REFUSED)))
                .isEmpty();
        assertThat(HistoryRunExtractor.outcome(failedRestore(backup, 3, "A chunk is damaged", EndReason.OTHER)))
                .get()
                .hasToString("RESTORE_FAILED");
    }

    @Test
    void theReasonDecidesWhetherARestoreHasFailedAndNotTheWording() throws Exception {
        JobRecord backup = backUp(1);
        JobRecord failed = failedRestore(backup, 2, "The server has stopped; nothing was restored", EndReason.OTHER);
        assertThat(HistoryRunExtractor.outcome(failed)).get().hasToString("RESTORE_FAILED");

        JobRecord refused = failedRestore(backup, 3, "It exists", EndReason.REFUSED);
        assertThat(HistoryRunExtractor.outcome(
                        cluster.reread().state().job(refused.id()).orElseThrow()))
                .isEmpty();
        assertThat(refused.message()).isEqualTo("It exists");
    }

    private JobRecord failedRestore(JobRecord backup, int number, String message, EndReason reason) {
        var job = JobPlanner.restore(
                backup.row().orElseThrow(),
                cluster.lookup().client("crit"),
                RestoreSpec.to("/x"),
                TestCluster.jobId(number));
        return cluster.end(cluster.open(job, "restore", TestCluster.CRIT, ""), JobState.FAILED, message, reason);
    }
}
