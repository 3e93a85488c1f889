package io.holdfast.node.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.state.MachinesInService;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Job;
import io.holdfast.standard.Overwrite;
import io.holdfast.standard.Site;
import java.util.List;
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

    private void putIntoService(Site machine) {
        dr.apply(
                MachinesInService.of(dr.state(), TestCluster.CRIT)
                        .with(List.of("/data"), machine, dr.now() + 1)
                        .toCommand());
    }

    @Test
    void aBackupIsLateFromTheReturnUntilItsMachineServesAgain() {
        putIntoService(Site.DR);
        dr.handOver("l1", local).apply(adoption);
        assertThat(LateBackup.all(dr.state()))
                .extracting(late -> late.row().piece())
                .containsExactly(TestCluster.pieceId(1));
        putIntoService(Site.LOCAL);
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
                        target,
                        from,
                        Stream.ofNullable(include).toList(),
                        overwrite,
                        false,
                        false,
                        null,
                        TestCluster.jobId(9));
        return dr.open(
                InPlaceRestores.withConfirmed(dr.state(), client, job, row, Stream::empty),
                "restore",
                client.id(),
                "");
    }

    private void finish(JobRecord restore) {
        dr.end(restore, JobState.COMPLETE, "");
        putIntoService(Site.DR);
    }

    @Test
    void oneThatArrivedAfterTheReportIsLate() {
        dr.handOver("l1", local);
        putIntoService(Site.DR);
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
        putIntoService(Site.DR);
        dr.handOver("l1", local).apply(adoption).markProtected(stranded);
        dr.switchover(new Epoch(3, Site.LOCAL));
        JobRecord restore = restore(replicated, from, include, target, overwrite);
        assertThat(InPlaceRestores.overwritten(dr.state(), restore).isPresent()).isEqualTo(warned);
    }

    @Test
    void oneThatArrivedBeforeTheStandInEnteredServiceIsNot() {
        dr.handOver("l1", local).apply(adoption).markProtected(stranded);
        putIntoService(Site.DR);
        assertThat(LateBackup.all(dr.state())).isEmpty();
    }

    @Test
    void oneThatWasAdoptedWithoutAReturnIsNot() {
        dr.apply(adoption);
        putIntoService(Site.DR);
        assertThat(LateBackup.of(dr.state(), TestCluster.CRIT)).isEmpty();
    }
}
