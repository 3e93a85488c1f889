package io.holdfast.node.plans;

import static io.holdfast.node.state.TestCluster.CRIT;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.PlanRun;
import io.holdfast.node.api.PlanRun.Kind;
import io.holdfast.node.api.PlanRun.Task;
import io.holdfast.node.api.PlanRun.TaskState;
import io.holdfast.node.api.RunMode;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.standard.EndReason;
import java.util.List;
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
}
