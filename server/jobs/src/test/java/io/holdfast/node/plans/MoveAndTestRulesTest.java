package io.holdfast.node.plans;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.node.api.Moment;
import io.holdfast.node.api.PlanApi;
import io.holdfast.node.api.PlanRun;
import io.holdfast.node.api.PlanRun.Kind;
import io.holdfast.node.api.PlanRun.State;
import io.holdfast.node.api.PlanRun.Task;
import io.holdfast.node.api.PlanRun.TaskState;
import io.holdfast.node.state.MixedVersionGuard;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.ReplicationStatus;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.PlanResource;
import io.holdfast.standard.PlanStep;
import io.holdfast.standard.Site;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Plays the runs that the planner makes, with a failure at each task in turn. */
class MoveAndTestRulesTest {
    private static final Moment NOW = Moment.of(1);
    private static final UUID PLAN = new UUID(9, 9);

    private final TestCluster cluster = TestCluster.create();

    /** The tasks that were carried out, in order. */
    private final List<Task> performed = new ArrayList<>();

    private PlanRun plan(boolean test) {
        return plan(test, "prepare", "start", "check", "stop", "shutdown");
    }

    private PlanRun plan(boolean test, String... hooks) {
        PlanStep step = PlanStep.parse(Stream.of(hooks)
                .map(", \"%s\": \"a\""::formatted)
                .collect(Collectors.joining("", "{\"name\": \"web\", \"restore\": [\"crit\"]", "}")));
        cluster.put(new PlanResource("shop", List.of(step), false, Optional.empty(), true).toResource(PLAN));
        cluster.apply(
                new StateCommand.ReplStateChange(new ReplicationStatus(ReplicationStatus.Mode.SYNC, cluster.now(), 1)));
        var request = new PlanApi.PlanStart(
                new UUID(7, 7), "shop", test, test ? null : "dr", false, null, false, false, null, false, false);
        return RunPlanner.plan(cluster.lookup(), request, "ada", NOW);
    }

    private PlanRun play(PlanRun start, Function<Task, TaskState> outcome) {
        performed.clear();
        PlanRun run = start;
        while (run.state() == State.RUNNING) {
            List<Task> tasks = new ArrayList<>(run.tasks());
            for (int index : RunRules.ready(run)) {
                Task task = tasks.get(index);
                Optional<TaskResult> untried =
                        run.changesClients() ? Optional.empty() : IsolationRules.withoutTrying(run, task);
                if (untried.isEmpty()) {
                    performed.add(task);
                }
                TaskState state = untried.map(TaskResult::state).orElseGet(() -> outcome.apply(task));
                tasks.set(index, task.with(new PlanRun.Progress(state, NOW, NOW, null, "")));
            }
            run = RunRules.settle(run.with(run.state(), null, tasks), NOW);
        }
        return run;
    }

    private List<Kind> performedAtLocal() {
        return performed.stream()
                .filter(task -> task.machine().equals("local") && task.kind() != Kind.PROBE)
                .map(Task::kind)
                .toList();
    }

    @Test
    void aFailedMoveLeavesProductionRunningUnlessItHasSwitchedOver() {
        PlanRun move = plan(false);
        int switchover = move.tasksOf(Kind.SWITCHOVER).getFirst().stage();
        for (Task failing : move.tasks()) {
            PlanRun run = play(move, task -> task.equals(failing) ? TaskState.FAILED : TaskState.DONE);

            if (failing.stage() > switchover) {
                assertThat(run.state()).as(failing.title()).isEqualTo(State.STOPPED);
                assertThat(performedAtLocal()).as(failing.title()).doesNotContain(Kind.START);
            } else if (run.state() == State.STOPPED) {
                assertThat(performedAtLocal()).as(failing.title()).isEmpty();
            } else {
                assertThat(failing.kind().isPreflight()).as(failing.title()).isFalse();
                assertThat(run.state()).as(failing.title()).isEqualTo(State.FAILED);
                assertThat(performedAtLocal()).as(failing.title()).endsWith(Kind.PREPARE, Kind.START, Kind.CHECK);
                assertThat(performed).noneMatch(task -> task.kind() == Kind.RESTORE);
                assertThat(run.failedRestarts()).isEmpty();
            }
        }
    }

    @ParameterizedTest
    @CsvSource({
        "stop, true",
        "stop prepare check, true",
        "shutdown, true",
        "shutdown prepare, false",
        "stop shutdown start, false"
    })
    void aMoveThatTurnsBackNamesWhatNoHookStarts(String hooks, boolean staysStopped) {
        PlanRun run = play(
                plan(false, hooks.split(" ", 0)),
                task -> task.kind() == Kind.SWITCHOVER ? TaskState.FAILED : TaskState.DONE);
        assertThat(run.state()).isEqualTo(State.FAILED);
        assertThat(run.failedRestarts()).hasSize(staysStopped ? 1 : 0);
    }

    @Test
    void onlyAPlainRecoveryIsStoredWhileANodeRunsAnOlderRelease() {
        var guard = new MixedVersionGuard(() -> Map.of("d1", "0.4.0"));
        Consumer<PlanRun> store =
                run -> guard.requireSupported(new RunStore.Stored(run, StateCommand.MUST_NOT_EXIST).update(run));
        for (PlanRun run : List.of(plan(true), plan(false))) {
            assertThatThrownBy(() -> store.accept(run)).hasMessageContaining("it needs 0.5 on every node");
        }
        assertThatThrownBy(() -> guard.requireSupported(new StateCommand.PutResource(
                        cluster.state().resource(PLAN).orElseThrow().resource(), StateCommand.ANY_VERSION)))
                .hasMessageContaining("'prepare' or 'options'");

        var recovery = new PlanApi.PlanStart(
                new UUID(7, 8), "critical", false, null, false, null, false, false, null, false, false);
        store.accept(RunPlanner.plan(cluster.failover(new Epoch(2, Site.DR)).lookup(), recovery, "ada", NOW));
    }

    @Test
    void walIsShippedOnEachMachineUnlessTheMoveHasItsServerDown() {
        PlanRun move = plan(false);
        for (Task stuck : move.tasks()) {
            PlanRun run = play(move, task -> task.equals(stuck) ? TaskState.FAILED : TaskState.DONE);
            boolean hasSwitched = performed.stream().anyMatch(task -> task.kind() == Kind.RESTORE);
            assertThat(RunRules.keepsDown(run, TestCluster.CRIT, Site.LOCAL, "/data"))
                    .as(stuck.title())
                    .isEqualTo(stuck.stage()
                            > move.tasksOf(Kind.SWITCHOVER).getFirst().stage());
            if (hasSwitched) {
                assertThat(RunRules.keepsDown(run, TestCluster.CRIT, Site.DR, "/data"))
                        .as(stuck.title())
                        .isEqualTo(performed.stream().noneMatch(task -> task.kind() == Kind.START));
            }
        }
    }

    @Test
    void aMoveFromADeadMachineCanBeSkippedThrough() {
        Function<Task, TaskState> dead = task -> task.machine().equals("local") ? TaskState.FAILED : TaskState.DONE;
        PlanRun run = play(plan(false), dead);
        while (run.state() == State.STOPPED) {
            run = play(RunRules.control(run, PlanApi.PlanAction.SKIP, "ada", NOW), dead);
        }
        assertThat(run.state()).isEqualTo(State.COMPLETE_WITH_WARNINGS);
    }

    @Test
    void aTestRunsNoHookWithoutIsolationOrAfterAFailure() {
        PlanRun test = plan(true);
        assertThat(play(test, _ -> TaskState.DONE).state()).isEqualTo(State.COMPLETE);
        assertThat(performed).filteredOn(task -> task.kind().starts()).hasSize(3);

        PlanRun run = play(test, task -> task.kind() == Kind.ISOLATE ? TaskState.SKIPPED : TaskState.DONE);
        assertThat(run.state()).isEqualTo(State.COMPLETE_WITH_WARNINGS);
        assertThat(performed).noneMatch(task -> task.kind().starts());
        assertThat(SourceRestores.Purpose.of(run, run.tasksOf(Kind.RESTORE).getFirst()))
                .isEqualTo(SourceRestores.Purpose.PREVIEW);

        for (Task failing : test.tasks().subList(0, test.tasks().size() - 1)) {
            assertThat(play(test, task -> task.equals(failing) ? TaskState.FAILED : TaskState.DONE)
                            .state())
                    .isEqualTo(State.FAILED);
            assertThat(performed).as(failing.title()).noneMatch(task -> task.kind() == Kind.CHECK);
        }
    }
}
