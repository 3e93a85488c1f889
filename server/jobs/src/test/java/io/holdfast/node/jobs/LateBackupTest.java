package io.holdfast.node.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.catalog.CatalogRow;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Job;
import io.holdfast.standard.Overwrite;
import io.holdfast.standard.RestoreSpec;
import io.holdfast.standard.Site;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LateBackupTest {
    private final TestCluster local = TestCluster.create();
    private final JobRecord replicated =
            local.markProtected(local.complete(local.backup(TestCluster.CRIT, 2)));
    private final TestCluster dr = local.failover(new Epoch(2, Site.DR));
    private final JobRecord stranded = local.complete(local.backup(TestCluster.CRIT, 1));
    private final StateCommand adoption =
            new StateCommand.PieceRecovered(stranded, TestCluster.LOCAL_LINEAGE);

    private int jobs = 10;

    private void putIntoService() {
        JobRecord backup = dr.backup(TestCluster.CRIT, ++jobs);
        confirm(backup, List.of("/data"));
        dr.complete(backup);
    }

    private void confirm(JobRecord job, List<String> sources) {
        dr.apply(
                MachineConfirmer.withJobMachineInService(
                                dr.state(), job, sources, List.of(), job.openedMicros() + 1)
                        .toCommand());
    }

    private JobRecord backUp(TestCluster site, String source) {
        jobs++;
        Job job =
                JobPlanner.backup(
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

    @Test
    void aBackupIsLateFromTheReturnUntilItsMachineServesAgain() {
        putIntoService();
        dr.handOver("l1", local).apply(adoption);
        assertThat(LateBackup.all(dr.state()))
                .extracting(late -> late.row().piece())
                .containsExactly(TestCluster.pieceId(1));
        dr.markProtected(stranded);
        dr.switchover(new Epoch(3, Site.LOCAL));
        putIntoService();
        assertThat(LateBackup.all(dr.state())).isEmpty();
    }

    private JobRecord restore(
            JobRecord backup, String from, String include, String target, Overwrite overwrite) {
        CatalogRecord row = backup.row().orElseThrow();
        var client = dr.lookup().client("crit");
        Job job =
                JobPlanner.restore(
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
                .flatMap(job ->
                        job.row().stream()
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
        assertThat(LateBackup.all(dr.state())).hasSize(1);
    }

    @Test
    void oneThatArrivedDuringTheRestoreIsLate() {
        JobRecord restore = restore(replicated, null, null, "/data", Overwrite.CHANGED);
        dr.handOver("l1", local).apply(adoption).markProtected(stranded);
        finish(restore);
        assertThat(LateBackup.all(dr.state())).hasSize(1);
    }

    @Test
    void oneThatWasRestoredOntoTheStandInIsNot() {
        dr.handOver("l1", local).apply(adoption);
        finish(restore(stranded, null, null, "/data", Overwrite.CHANGED));
        assertThat(LateBackup.all(dr.state())).isEmpty();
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
        assertThat(InPlaceRestores.overwrittenBackup(dr.state(), restore).isPresent())
                .isEqualTo(warned);
    }

    @Test
    void oneThatArrivedBeforeTheStandInEnteredServiceIsNot() {
        dr.handOver("l1", local).apply(adoption).markProtected(stranded);
        putIntoService();
        assertThat(LateBackup.all(dr.state())).isEmpty();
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

        assertThat(LateBackup.of(dr.state(), TestCluster.CRIT))
                .extracting(LateBackup::row)
                .containsExactly(late.row().orElseThrow());
    }

    @Test
    void theAnswerDoesNotNeedTheJobOfTheRestore() {
        dr.handOver("l1", local).apply(adoption);
        JobRecord restore = restore(stranded, null, null, "/data", Overwrite.CHANGED);
        confirm(restore, List.of("/data"));
        dr.end(restore, JobState.CANCELLED, "stands for a job that is forgotten");

        assertThat(LateBackup.all(dr.state())).isEmpty();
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

        assertThat(InPlaceRestores.overwrittenBackup(dr.state(), restore).isPresent())
                .isEqualTo(warned);
    }

    @ParameterizedTest
    @CsvSource({"/data, 0", "/data/docs, 1"})
    void onlyANewerBackupOfTheWholeSourceSupersedesIt(String source, int late) {
        dr.pass(Duration.ofHours(1));
        Job job =
                JobPlanner.backup(
                        local.lookup(),
                        local.lookup().client("crit"),
                        source,
                        TestCluster.jobId(3),
                        TestCluster.pieceId(3));
        dr.complete(
                dr.open(
                        JobMachine.onOtherMachine(job, dr.now()),
                        "backup",
                        TestCluster.CRIT,
                        "full"));
        putIntoService();
        dr.handOver("l1", local).apply(adoption);

        assertThat(LateBackup.all(dr.state())).hasSize(late);
    }

    @Test
    void oneThatWasAdoptedWithoutAReturnIsNot() {
        dr.apply(adoption);
        putIntoService();
        assertThat(LateBackup.of(dr.state(), TestCluster.CRIT)).isEmpty();
    }
}
