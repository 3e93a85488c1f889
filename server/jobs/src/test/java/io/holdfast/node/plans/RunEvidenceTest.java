package io.holdfast.node.plans;

import static io.holdfast.node.state.TestCluster.CRIT;
import static io.holdfast.node.state.TestCluster.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.Measure;
import io.holdfast.node.api.Measure.Verdict;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.PlanRun;
import io.holdfast.node.api.PlanRun.Kind;
import io.holdfast.node.api.PlanRun.State;
import io.holdfast.node.api.PlanRun.Task;
import io.holdfast.node.api.PlanRun.TaskState;
import io.holdfast.node.api.RecoveryEvent;
import io.holdfast.node.api.RecoveryEvent.Fate;
import io.holdfast.node.api.RecoveryText;
import io.holdfast.node.api.RunMode;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class RunEvidenceTest {
    private TestCluster cluster = TestCluster.create().set(TestRuns.POLICY, Map.of("rpo", "1h", "rto", "1m"));
    private final JobRecord backup = cluster.markProtected(cluster.complete(cluster.backup(CRIT, 1)));

    private UUID restore() {
        UUID id = TestCluster.jobId(9);
        cluster.apply(SourceRestores.open(
                cluster.lookup(),
                cluster.lookup().client("crit"),
                Site.DR,
                new RecoveryPoint("/data", backup.row().orElseThrow(), Optional.empty()),
                SourceRestores.spec("/data", SourceRestores.Purpose.RECOVER),
                id,
                List.of()));
        return id;
    }

    /** A task of the next run, which takes from one second of it to another. */
    private Task task(
            int stage, Kind kind, String machine, String subject, TaskState state, int from, int to, UUID job) {
        var progress = new PlanRun.Progress(
                state, Moment.of(cluster.now() + from * SECOND), Moment.of(cluster.now() + to * SECOND), job, "Why");
        return new Task(stage, kind, CRIT, "crit", machine, subject, 0, false, 0, progress);
    }

    private Task restored(TaskState state, UUID job) {
        return task(1, Kind.RESTORE, "dr", "/data", state, 20, 70, job);
    }

    private RecoveryEvent event(RunMode mode, State state, Task... tasks) {
        PlanRun run = TestRuns.of(cluster, mode, state, List.of(tasks));
        return new RunEvidence(
                        cluster.lookup(),
                        run,
                        piece -> backup.row().filter(row -> row.piece().equals(piece)))
                .event();
    }

    private double secondsSinceBackup(long micros) {
        return (micros - backup.openedMicros()) / 1e6;
    }

    @Test
    void aTestIsMeasuredFromItsStart() {
        UUID job = restore();
        double age = secondsSinceBackup(cluster.pass(Duration.ofHours(2)).now());
        assertThat(event(RunMode.TEST, State.COMPLETE, restored(TaskState.DONE, job))
                        .sources())
                .containsExactly(new RecoveryEvent.Source(
                        "crit",
                        "/data",
                        Fate.RESTORED,
                        Moment.of(backup.openedMicros()),
                        new Measure(age, false, 3600L, Verdict.MISSED),
                        new Measure(70.0, false, 60L, Verdict.MISSED)));
    }

    @Test
    void aTestThatSkipsATaskHasNotPassedAndMeasuresNoTime() {
        UUID job = restore();
        RecoveryEvent event = event(
                RunMode.TEST,
                State.COMPLETE_WITH_WARNINGS,
                restored(TaskState.DONE, job),
                task(1, Kind.START, "dr", "shop", TaskState.SKIPPED, 70, 71, null));
        assertThat(event.result()).isEqualTo(RecoveryEvent.Result.NOT_TESTED);
        assertThat(event.times()).containsExactly(new Measure(null, false, 60L, Verdict.UNKNOWN));
        assertThat(event.findings()).containsExactly("start crit shop, skipped. Why");
    }

    @Test
    void aRecoveryLosesWhatCameBeforeTheLastContactHoweverLateItRuns() {
        long contact = cluster.pass(Duration.ofMinutes(10)).now();
        cluster = cluster.pass(Duration.ofHours(3)).failover(new Epoch(2, Site.DR), contact);
        RecoveryEvent event = event(RunMode.RECOVER, State.COMPLETE, restored(TaskState.DONE, restore()));
        assertThat(event.lastContact()).isEqualTo(Moment.of(contact));
        assertThat(event.losses()).containsExactly(new Measure(secondsSinceBackup(contact), false, 3600L, Verdict.MET));
    }

    @Test
    void withoutALastContactOrItsJobTheLossIsUnknown() {
        cluster = cluster.failover(new Epoch(2, Site.DR));
        for (UUID job : List.of(restore(), new UUID(0, 0))) {
            assertThat(event(RunMode.RECOVER, State.COMPLETE, restored(TaskState.DONE, job))
                            .losses())
                    .containsExactly(new Measure(null, false, 3600L, Verdict.UNKNOWN));
        }
    }

    @Test
    void aSourceThatIsKeptOrSkippedHasNoMoment() {
        UUID job = restore();
        assertThat(event(
                                RunMode.RECOVER,
                                State.COMPLETE_WITH_WARNINGS,
                                restored(TaskState.DONE, null),
                                restored(TaskState.SKIPPED, job))
                        .sources())
                .allMatch(source -> source.asOf() == null)
                .extracting(RecoveryEvent.Source::fate)
                .containsExactly(Fate.NOT_RESTORED, Fate.KEPT);
    }

    @Test
    void aMoveThatTurnsBackHasFailedAndLostNothing() {
        PlanRun stuck = TestRuns.of(
                cluster,
                RunMode.MOVE,
                State.RUNNING,
                List.of(
                        task(0, Kind.LAST_BACKUP, "local", "", TaskState.FAILED, 1, 2, null),
                        restored(TaskState.WAITING, null)));
        PlanRun run = RunRules.settle(TurnBack.apply(stuck, Moment.of(cluster.now())), Moment.of(cluster.now()));
        RecoveryEvent event = new RunEvidence(cluster.lookup(), run, _ -> Optional.empty()).event();
        assertThat(RecoveryText.result(event) + ", " + RecoveryText.loss(event)).isEqualTo("failed, none");
        assertThat(event.findings()).first().isEqualTo("It has turned back. Production was down for 59 s.");
    }

    @Test
    void aMoveIsDownFromItsFirstStopAndLosesWhatItsLastBackupLacks() {
        UUID job = restore();
        double age = secondsSinceBackup(cluster.now() + 16 * SECOND);
        RecoveryEvent skipped = event(
                RunMode.MOVE,
                State.COMPLETE_WITH_WARNINGS,
                task(0, Kind.STOP, "dr", "shop", TaskState.DONE, 1, 2, null),
                task(0, Kind.STOP, "local", "shop", TaskState.DONE, 15, 16, null),
                task(0, Kind.LAST_BACKUP, "local", "", TaskState.SKIPPED, 16, 20, null),
                restored(TaskState.DONE, job));
        assertThat(skipped.losses()).extracting(Measure::seconds).containsExactly(age);
        assertThat(skipped.times()).containsExactly(new Measure(55.0, false, 60L, Verdict.MET));

        RecoveryEvent lateWrites = event(
                RunMode.MOVE,
                State.COMPLETE_WITH_WARNINGS,
                restored(TaskState.DONE, job),
                task(2, Kind.BACKUP, "local", "/data", TaskState.WARNING, 70, 80, null));
        assertThat(lateWrites.losses()).extracting(Measure::verdict).containsExactly(Verdict.UNKNOWN);
    }
}
