package io.holdfast.node.plans;

import static io.holdfast.node.state.TestCluster.CRIT;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.Moment;
import io.holdfast.node.api.PlanRun;
import io.holdfast.node.api.PlanRun.Kind;
import io.holdfast.node.api.PlanRun.Task;
import io.holdfast.node.api.PlanRun.TaskState;
import io.holdfast.node.api.RunMode;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.EndReason;
import io.holdfast.standard.RestoreSpec;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RestoreReportTest {
    private static Task task(int stage, Kind kind, String subject) {
        return new Task(stage, kind, CRIT, "crit", "dr", subject, 0, false, 0, PlanRun.Progress.NONE);
    }

    @ParameterizedTest
    @CsvSource({
        // mode, source, why its preview is refused, the task before its restore, result
        "REWIND, libvirt://a, TARGET_RUNS, STOP, DONE",
        "REWIND, libvirt://a, REFUSED, STOP, FAILED",
        "REWIND, disk:///dev/a, REFUSED, STOP, FAILED",
        "REWIND, sqlite:///data/a, NO_FOLDER, RESTORE, DONE",
        "REWIND, sqlite:///data/a, REFUSED, RESTORE, FAILED",
        "REWIND, sqlite:///other/a, NO_FOLDER, RESTORE, FAILED",
        "TEST, pgbase://main, TARGET_RUNS, PREPARE, WARNING",
        "TEST, pgbase://main, TARGET_RUNS, CHECK, FAILED",
        "TEST, mariadb://crm, SERVER_DOWN, PREPARE, DONE",
        "MOVE, mariadb://crm, SERVER_DOWN, PREPARE, FAILED",
        "MOVE, pgbase://main, TARGET_RUNS, SHUTDOWN, FAILED"
    })
    void aRefusedPreviewPassesOnlyIfAnEarlierTaskRemovesItsCause(
            RunMode mode, String source, EndReason reason, Kind earlier, TaskState result) {
        TestCluster cluster = TestCluster.create();
        JobRecord job = cluster.end(cluster.backup(CRIT, 1), JobState.FAILED, "No", reason);
        Task preview = task(0, Kind.PREVIEW, source);
        PlanRun run = TestRuns.of(
                cluster,
                mode,
                PlanRun.State.RUNNING,
                List.of(preview, task(1, earlier, "/data"), task(2, Kind.RESTORE, source)));

        assertThat(new RestoreReport(
                                cluster.state(), run, preview, cluster.lookup().client("crit"), job)
                        .result(List::of)
                        .state())
                .isEqualTo(result);
    }

    @ParameterizedTest
    @CsvSource({"0, DONE", "1, WARNING"})
    void aContinuousSourceBehindTheMomentIsAWarning(int behind, TaskState result) {
        TestCluster cluster = TestCluster.create().set(CRIT, Map.of(ClientResource.CONTINUOUS_KEY, "true"));
        CatalogRecord backup = cluster.complete(cluster.backup(CRIT, 1)).row().orElseThrow();
        var client = cluster.lookup().client("crit");
        JobRecord job = cluster.end(
                cluster.open(
                        JobPlanner.restore(backup, client, RestoreSpec.to("/data"), TestCluster.jobId(2)),
                        "restore",
                        CRIT,
                        ""),
                JobState.COMPLETE,
                "");
        Task restore = task(0, Kind.RESTORE, "/data");
        PlanRun run = TestRuns.of(cluster, RunMode.RECOVER, PlanRun.State.RUNNING, List.of(restore))
                .at(Moment.of(backup.backupTimeMicros() + behind * TestCluster.SECOND));

        assertThat(new RestoreReport(cluster.state(), run, restore, client, job)
                        .result(() -> List.of(backup))
                        .state())
                .isEqualTo(result);
    }
}
