package io.holdfast.node.jobs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.holdfast.catalog.CatalogRow;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.PlanApi;
import io.holdfast.node.api.PlanRun;
import io.holdfast.node.plans.LateBackupGuard;
import io.holdfast.node.plans.Plans;
import io.holdfast.node.plans.RunPlanner;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.ReplicationStatus;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.Coverage;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Job;
import io.holdfast.standard.Overwrite;
import io.holdfast.standard.Resource;
import io.holdfast.standard.RestoreSpec;
import io.holdfast.standard.Site;
import io.holdfast.standard.WalSource;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LateBackupTest {
    private static final String SERVER = "pgbase://main";

    private final TestCluster local = TestCluster.create();
    private final JobRecord replicated = local.markProtected(local.complete(local.backup(TestCluster.CRIT, 2)));
    private final TestCluster dr = local.failover(new Epoch(2, Site.DR));
    private final JobRecord stranded = local.complete(local.backup(TestCluster.CRIT, 1));
    private final StateCommand adoption = new StateCommand.PieceRecovered(stranded, TestCluster.LOCAL_LINEAGE);

    private int jobs = 10;

    private void putIntoService() {
        JobRecord backup = dr.backup(TestCluster.CRIT, ++jobs);
        confirm(backup, List.of("/data"));
        dr.complete(backup);
    }

    private void confirm(JobRecord job, List<String> sources) {
        dr.apply(MachineConfirmer.withJobMachineInService(dr.state(), job, sources, List.of(), job.openedMicros() + 1)
                .toCommand());
    }

    private JobRecord backUp(TestCluster site, String source) {
        jobs++;
        Job job = JobPlanner.backup(
                site.lookup(),
                site.lookup().client("crit"),
                source,
                TestCluster.jobId(jobs),
                TestCluster.pieceId(jobs));
        return site.complete(site.open(job, "backup", TestCluster.CRIT, "full"));
    }

    private void adopt(JobRecord backup) {
        dr.apply(new StateCommand.PieceRecovered(backup, TestCluster.LOCAL_LINEAGE))
                .markProtected(backup);
    }

    private List<LateBackup> late() {
        return LateBackupHolds.unreleased(dr.state());
    }

    private void placeHolds() {
        LateBackupHolds.plan(dr.state()).forEach(dr::apply);
    }

    private void returnLate() {
        putIntoService();
        dr.handOver("l1", local).apply(adoption).markProtected(stranded);
    }

    @Test
    void theListOfPlansNamesALateBackupThatTheMoveHomeWouldPassOver() {
        returnLate();
        dr.apply(new StateCommand.ReplStateChange(new ReplicationStatus(ReplicationStatus.Mode.SYNC, dr.now(), 1)));
        assertThat(Plans.readiness(dr.lookup(), dr.now()).getFirst().problems())
                .anyMatch(problem -> problem.contains("would pass over a late backup of crit"));
    }

    @Test
    void aLateBackupIsHeldAndReportedEvenAfterItsMachineServesAgain() {
        returnLate();
        List<LateBackup> found = late();
        assertThat(found).extracting(LateBackup::piece).containsExactly(TestCluster.pieceId(1));
        assertThat(advice()).contains("not on hold yet");

        placeHolds();
        assertThat(LateBackupHolds.plan(dr.state())).isEmpty();
        dr.switchover(new Epoch(3, Site.LOCAL));
        putIntoService();
        assertThat(LateBackupHolds.unreleased(dr.reread().state())).isEqualTo(found);
        assertThat(dr.state().holdOn(TestCluster.pieceId(1), TestCluster.CRIT)).isPresent();
        assertThat(advice())
                .contains(
                        "now on hold",
                        "holdfast restore " + TestCluster.pieceId(1) + " --target FOLDER",
                        "holdfast reconcile release crit");
    }

    private String advice() {
        return LateBackupAdvice.of(dr.state(), late()).getFirst().text();
    }

    @Test
    void aReleaseCountsAtOnceCanBeUndoneAndIsFinal() {
        returnLate();
        placeHolds();
        UUID hold = late().getFirst().hold();
        dr.apply(new StateCommand.EndLater(List.of(), Optional.of(hold), dr.now() * 2, "ada", ""));
        assertThat(late()).isEmpty();
        dr.apply(new StateCommand.TakeBack(List.of(hold), "ada", ""));
        assertThat(late()).hasSize(1);

        dr.apply(new StateCommand.HoldRelease(hold, "ada", ""));
        placeHolds();
        assertThat(late()).isEmpty();
        assertThat(dr.state().holds()).isEmpty();

        dr.expire(dr.job(stranded.id()));
        placeHolds();
        assertThat(dr.state().resources(Resource.Type.LATE_BACKUP)).isEmpty();
    }

    @Test
    void oneWhoseJobDrKnewButWhoseDataCameLaterIsLate() {
        TestCluster informed = local.failover(new Epoch(2, Site.DR));
        JobRecord backup = informed.backup(TestCluster.CRIT, 9);
        informed.apply(MachineConfirmer.withJobMachineInService(
                        informed.state(), backup, List.of("/data"), List.of(), informed.now())
                .toCommand());
        assertThat(LateBackupHolds.unreleased(informed.state()))
                .as("not back yet")
                .isEmpty();

        informed.markProtected(stranded);
        assertThat(LateBackupHolds.unreleased(informed.state()))
                .extracting(LateBackup::piece, LateBackup::fromMicros)
                .containsExactly(tuple(TestCluster.pieceId(1), replicated.openedMicros()));
    }

    private JobRecord shipWal(long seconds) {
        return shipWal(seconds, Map.of());
    }

    private JobRecord shipWal(long seconds, Map<String, String> more) {
        return shipWal(seconds, 1000, more);
    }

    private JobRecord shipWal(long seconds, long bytes, Map<String, String> more) {
        jobs++;
        Job job = JobPlanner.backup(
                local.lookup(),
                local.lookup().client("crit"),
                WalSource.of(SERVER),
                TestCluster.jobId(jobs),
                TestCluster.pieceId(jobs));
        long start = TestCluster.START / TestCluster.SECOND;
        Map<String, String> fields = new HashMap<>(more);
        fields.put(Coverage.FIELD, start + "-" + (start + seconds));
        return local.complete(local.open(job, "backup", TestCluster.CRIT, Continuous.LEVEL), 1, bytes, fields);
    }

    @ParameterizedTest
    @CsvSource({"600, 0", "629, 1"})
    void walIsLateIfItReachesBeyondWhatDrHad(long seconds, int late) {
        dr.apply(new StateCommand.PieceRecovered(shipWal(600), TestCluster.LOCAL_LINEAGE));
        confirm(backUp(dr, SERVER), List.of(SERVER));
        dr.handOver("l1", local);
        JobRecord returned = shipWal(seconds);
        adopt(returned);

        assertThat(late()).hasSize(late);
        if (late > 0) {
            assertThat(advice())
                    .contains(
                            "from 2023-11-14T22:23:20Z to 2023-11-14T22:23:49Z, in pgbase://main",
                            returned.row().orElseThrow().piece() + " --until latest");
        }
    }

    @ParameterizedTest
    @CsvSource({"600, 0", "603, 1"})
    void laterCheckpointsAreLateOnlyIfOneBroughtAChange(long changed, int late) {
        dr.apply(new StateCommand.PieceRecovered(shipWal(600), TestCluster.LOCAL_LINEAGE));
        confirm(backUp(dr, SERVER), List.of(SERVER));
        dr.handOver("l1", local);

        adopt(shipWal(
                629, Map.of(Continuous.CHANGED, Long.toString(TestCluster.START / TestCluster.SECOND + changed))));

        assertThat(late()).hasSize(late);
    }

    @ParameterizedTest
    @CsvSource({"1000, 600, 0", "1100, 597, 0", "1100, 600, 1"})
    void aLogIsLateIfItGoesOnWithinTheSecondThatDrHad(long bytes, long changed, int late) {
        dr.apply(new StateCommand.PieceRecovered(shipWal(600), TestCluster.LOCAL_LINEAGE));
        confirm(backUp(dr, SERVER), List.of(SERVER));
        dr.handOver("l1", local);

        adopt(shipWal(
                600,
                bytes,
                Map.of(Continuous.CHANGED, Long.toString(TestCluster.START / TestCluster.SECOND + changed))));

        assertThat(late()).hasSize(late);
    }

    @Test
    void aSourceThatItsApplicationReplicatesLacksNothing() {
        returnLate();
        dr.apply(MachinesInService.of(dr.state(), TestCluster.CRIT)
                .withReplicated(List.of("/data"), true)
                .toCommand());
        assertThat(late()).isEmpty();
    }

    @Test
    void theWayHomeStopsNothingBeforeTheReportIsSigned() {
        local.set(TestCluster.NIGHTLY, Map.of("zone", "Europe/Berlin"));
        returnLate();
        var home = new PlanApi.PlanStart(
                UUID.randomUUID(), "critical", false, "local", false, null, false, false, null, false, false);
        assertThatThrownBy(() -> RunPlanner.plan(dr.lookup(), home, "ada", Moment.of(dr.now())))
                .hasMessageContaining("is not signed");
    }

    private void start(String source, Site machine, boolean test, boolean isWalUnlisted) {
        var request = new PlanApi.PlanStart(
                UUID.randomUUID(),
                "shop",
                test,
                test ? null : machine.word(),
                false,
                null,
                false,
                false,
                null,
                false,
                false);
        var restore = new PlanRun.Task(
                0,
                PlanRun.Kind.RESTORE,
                TestCluster.CRIT,
                "crit",
                machine.word(),
                source,
                0,
                false,
                0,
                PlanRun.Progress.NONE);
        LateBackupGuard.check(
                dr.state(),
                new PlanRun(
                        request,
                        "ada",
                        machine.word(),
                        "2.dr",
                        PlanRun.State.RUNNING,
                        Moment.of(dr.now()),
                        null,
                        List.of(),
                        List.of(restore),
                        null,
                        null),
                _ -> isWalUnlisted);
    }

    @Test
    void onlyARunOverItsMachineAndSourceIsRefusedUntilTheRelease() {
        returnLate();
        assertThatThrownBy(() -> start("/data", Site.LOCAL, false, false))
                .isInstanceOfSatisfying(ApiException.class, e -> {
                    assertThat(e.kind()).isEqualTo(ApiException.Kind.REFUSED);
                    assertThat(e.next()).endsWith("holdfast reconcile release crit");
                });
        start("/data", Site.LOCAL, true, false);
        start("/data", Site.DR, false, false);
        start("/other", Site.LOCAL, false, false);

        placeHolds();
        dr.apply(new StateCommand.HoldRelease(late().getFirst().hold(), "ada", ""));
        start("/data", Site.LOCAL, false, false);
    }

    @Test
    void whatAMoveHasLeftIsHeldOnceAndDelaysNoRecovery() {
        putIntoService();
        UUID piece = TestCluster.pieceId(2);
        for (String source : List.of("/data", "/more", "/data")) {
            var late = new LateBackup(piece, TestCluster.CRIT, Site.LOCAL, List.of(source), 1, 2, true);
            LateBackupHolds.add(dr.state(), late).forEach(dr::apply);
        }
        placeHolds();

        assertThat(dr.state().holds()).hasSize(1);
        assertThat(advice()).contains("in /data, /more.", "now on hold");
        start("/data", Site.LOCAL, false, false);
    }

    @Test
    void aMoveWaitsWhileTheReturnedWalIsBeingListed() {
        confirm(backUp(dr, SERVER), List.of(SERVER));
        assertThatThrownBy(() -> start(SERVER, Site.LOCAL, false, true))
                .isInstanceOfSatisfying(
                        ApiException.class, e -> assertThat(e.kind()).isEqualTo(ApiException.Kind.UNAVAILABLE));
    }

    private JobRecord restore(JobRecord backup, String from, String include, String target, Overwrite overwrite) {
        CatalogRecord row = backup.row().orElseThrow();
        var client = dr.lookup().client("crit");
        Job job = JobPlanner.restore(
                row,
                client,
                RestoreSpec.to(target)
                        .withPaths(
                                Objects.toString(from, ""),
                                Stream.ofNullable(include).toList())
                        .withOverwrite(overwrite),
                TestCluster.jobId(++jobs));
        return dr.open(
                InPlaceRestores.withConfirmedSources(dr.state(), client, job, row, this::history),
                "restore",
                client.id(),
                "");
    }

    private Stream<CatalogRow> history() {
        return dr.state().jobsOf(TestCluster.CRIT).stream()
                .flatMap(job -> job.row().stream()
                        .map(row -> new CatalogRow(row, job.pieceHeader().orElseThrow())));
    }

    private void finish(JobRecord restore) {
        confirm(restore, InPlaceRestores.sourcesConfirmedBy(restore).toList());
        dr.end(restore, JobState.COMPLETE, "");
    }

    @Test
    void oneThatArrivedAfterTheReportIsLate() {
        dr.handOver("l1", local);
        putIntoService();
        dr.apply(adoption).markProtected(stranded);
        assertThat(late()).hasSize(1);
    }

    @Test
    void oneThatArrivedDuringTheRestoreIsLate() {
        JobRecord restore = restore(replicated, null, null, "/data", Overwrite.CHANGED);
        dr.handOver("l1", local).apply(adoption).markProtected(stranded);
        finish(restore);
        assertThat(late()).hasSize(1);
    }

    @ParameterizedTest
    @CsvSource({"true", "false"})
    void oneStaysLateWhenTheStandInServesAgainFromItsOwnBackup(boolean returnsFirst) {
        putIntoService();
        dr.pass(Duration.ofHours(1));
        JobRecord own = backUp(dr, "/data");
        dr.pass(Duration.ofHours(1));
        dr.apply(MachinesInService.of(dr.state(), TestCluster.CRIT)
                .withMachineInService(List.of("/data"), Site.LOCAL, dr.now(), _ -> 0)
                .toCommand());
        Runnable comeBack = () -> dr.handOver("l1", local).apply(adoption).markProtected(stranded);
        if (returnsFirst) {
            comeBack.run();
        }
        dr.pass(Duration.ofHours(1));
        finish(restore(own, null, null, "/data", Overwrite.CHANGED));
        if (!returnsFirst) {
            comeBack.run();
        }
        assertThat(late()).hasSize(1);
    }

    @Test
    void oneThatWasRestoredOntoTheStandInIsNot() {
        dr.handOver("l1", local).apply(adoption);
        finish(restore(stranded, null, null, "/data", Overwrite.CHANGED));
        assertThat(late()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        // folder in the backup, included path, target, overwrite, warned
        ", , /data, CHANGED, true",
        ", , /data, OLDER, true",
        ", docs/f, /data, ALWAYS, true",
        "docs, docs, /data/docs, CHANGED, true",
        ", data, /, ALWAYS, true",
        ", docs, /, ALWAYS, false",
        ", , /data, NEVER, false",
        ", , /data/copy, REFUSE, false",
        ", , /copy, ALWAYS, false"
    })
    void aRestoreOverAnyPartOfItIsWarned(
            String from, String include, String target, Overwrite overwrite, boolean warned) {
        putIntoService();
        dr.handOver("l1", local).apply(adoption).markProtected(stranded);
        dr.switchover(new Epoch(3, Site.LOCAL));
        JobRecord restore = restore(replicated, from, include, target, overwrite);
        assertThat(!InPlaceRestores.overwrittenBackups(dr.state(), restore).isEmpty())
                .isEqualTo(warned);
    }

    @Test
    void oneThatArrivedBeforeTheStandInEnteredServiceIsNot() {
        dr.handOver("l1", local).apply(adoption).markProtected(stranded);
        putIntoService();
        assertThat(late()).isEmpty();
    }

    @Test
    void oneOfAFolderThatWasRestoredSeparatelyIsLate() {
        JobRecord folder = backUp(local, "/data/docs");
        JobRecord late = backUp(local, "/data/docs");
        adopt(folder);
        dr.pass(Duration.ofHours(1));
        JobRecord whole = restore(replicated, null, null, "/data", Overwrite.CHANGED);
        assertThat(InPlaceRestores.foldersLeftOutdatedBy(whole)).containsExactly("/data/docs");
        finish(whole);
        finish(restore(folder, null, null, "/data/docs", Overwrite.CHANGED));
        dr.handOver("l1", local);
        adopt(late);

        assertThat(late())
                .extracting(LateBackup::piece)
                .containsExactly(late.row().orElseThrow().piece());
    }

    @Test
    void theAnswerDoesNotNeedTheJobOfTheRestore() {
        dr.handOver("l1", local).apply(adoption);
        JobRecord restore = restore(stranded, null, null, "/data", Overwrite.CHANGED);
        confirm(restore, List.of("/data"));
        dr.end(restore, JobState.CANCELLED, "stands for a job that is forgotten");

        assertThat(late()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "files:///xyz?device:fc0, files:///xyz/docs?device:fc0, true",
        "files:///xyz?device:fc0, files:///xyz2?device:fc0, false",
        "files:///xyz?device:fc0, files:///xyz?device:fc1, false",
        "files:///xyz?device:fc0, /xyz, false",
        "rclone://drive:team, rclone://drive:team/docs, true",
        "rclone://drive:, rclone://drive:docs, true",
        "rclone://drive:team, rclone://drive:copy, false",
        "postgres://shop, postgres://shop?trusted, true",
        "postgres://shop, postgres://shop2?trusted, false"
    })
    void aRestoreIntoANamedSourceIsWarned(String source, String target, boolean warned) {
        JobRecord older = backUp(local, source);
        JobRecord late = backUp(local, source);
        confirm(dr.markProtected(backUp(dr, source)), List.of(source));
        dr.handOver("l1", local);
        adopt(late);
        dr.switchover(new Epoch(3, Site.LOCAL));

        JobRecord restore = restore(older, null, null, target, Overwrite.ALWAYS);

        assertThat(!InPlaceRestores.overwrittenBackups(dr.state(), restore).isEmpty())
                .isEqualTo(warned);
    }

    @ParameterizedTest
    @CsvSource({"/data, 0", "/data/docs, 1"})
    void onlyANewerBackupOfTheWholeSourceSupersedesIt(String source, int late) {
        dr.pass(Duration.ofHours(1));
        Job job = JobPlanner.backup(
                local.lookup(), local.lookup().client("crit"), source, TestCluster.jobId(3), TestCluster.pieceId(3));
        dr.complete(dr.open(JobMachine.onOtherMachine(job, dr.now()), "backup", TestCluster.CRIT, "full"));
        putIntoService();
        dr.handOver("l1", local).apply(adoption);

        assertThat(late()).hasSize(late);
    }

    @Test
    void oneThatWasAdoptedWithoutAReturnIsNot() {
        dr.apply(adoption);
        putIntoService();
        assertThat(late()).isEmpty();
    }
}
