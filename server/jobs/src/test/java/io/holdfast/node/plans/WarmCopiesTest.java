package io.holdfast.node.plans;

import static io.holdfast.node.state.TestCluster.CRIT;
import static io.holdfast.node.state.TestCluster.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.Moment;
import io.holdfast.node.api.PlanRun;
import io.holdfast.node.api.PlanRun.TaskState;
import io.holdfast.node.api.RunMode;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.Coverage;
import io.holdfast.standard.Site;
import io.holdfast.standard.WalSource;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class WarmCopiesTest {
    private static final String SERVER = "pgbase://main";

    private final TestCluster cluster = TestCluster.create();
    private int jobs;

    private WarmCopies copies() {
        return new WarmCopies(cluster.lookup(), cluster.lookup().client("crit"), cluster.now());
    }

    private JobRecord open(String source, String level) {
        jobs++;
        cluster.pass(Duration.ofSeconds(10));
        return cluster.open(
                JobPlanner.backup(
                        cluster.lookup(),
                        cluster.lookup().client("crit"),
                        source,
                        TestCluster.jobId(jobs),
                        TestCluster.pieceId(jobs)),
                "backup",
                CRIT,
                level);
    }

    private JobRecord base() {
        return cluster.markProtected(cluster.complete(open(SERVER, "full")));
    }

    private JobRecord ship() {
        return open(WalSource.of(SERVER), Continuous.LEVEL);
    }

    private JobRecord end(JobRecord shipper, JobRecord base) {
        return cluster.complete(
                shipper, 1, Map.of(Coverage.FIELD, base.endedMicros() / SECOND + "-" + cluster.now() / SECOND));
    }

    private void assertWants(JobRecord job) {
        assertThat(copies().wanted(SERVER).map(point -> point.backup().piece()))
                .contains(job.row().orElseThrow().piece());
    }

    @Test
    void aBaseBackupThatTheWalPassesThroughIsAwaitedAsPartOfIt() {
        JobRecord first = base();
        JobRecord wal = cluster.markProtected(end(ship(), first));
        ship();
        base();
        assertWants(wal);
    }

    @Test
    void aBaseBackupWithWhichShippingBeginsAnewIsAppliedAtOnce() {
        JobRecord first = base();
        cluster.markProtected(end(ship(), first));
        cluster.end(ship(), JobState.FAILED, "another timeline");
        JobRecord second = base();
        JobRecord shipper = ship();
        assertWants(second);

        JobRecord wal = end(shipper, second);
        ship();
        assertWants(second);

        cluster.markProtected(wal);
        assertWants(wal);
    }

    @ParameterizedTest
    @CsvSource({"DONE, true", "WARNING, true", "SKIPPED, false"})
    void aStandInIsOverwrittenOnlyIfAMoveHasBroughtItsDataHome(TaskState restore, boolean isOverwritten) {
        serveAt(Site.DR);
        Moment began = Moment.of(cluster.now());
        serveAt(Site.LOCAL);
        var progress = new PlanRun.Progress(restore, began, Moment.of(cluster.now()), new UUID(1, 1), "");
        var task = new PlanRun.Task(0, PlanRun.Kind.RESTORE, CRIT, "crit", "local", "/data", 0, false, 0, progress);
        PlanRun move = TestRuns.of(cluster, RunMode.MOVE, PlanRun.State.COMPLETE, List.of(task));
        cluster.apply(new RunStore.Stored(move, StateCommand.MUST_NOT_EXIST).update(move));

        assertThat(copies().awaitsHandBack("/data")).isEqualTo(isOverwritten);
    }

    private void serveAt(Site machine) {
        long now = cluster.now();
        cluster.apply(MachinesInService.of(cluster.state(), CRIT)
                .withMachineInService(List.of("/data"), machine, now, _ -> now)
                .toCommand());
    }
}
