package io.holdfast.node.plans;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.Moment;
import io.holdfast.node.api.PlanApi;
import io.holdfast.node.api.PlanRun;
import io.holdfast.node.api.PlanRun.Kind;
import io.holdfast.node.api.PlanRun.State;
import io.holdfast.node.api.PlanRun.Task;
import io.holdfast.node.api.PlanRun.TaskState;
import io.holdfast.standard.Epoch;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Simulates runs whose tasks end in any order and may fail. */
class RunRulesTest {
    private static final Moment NOW = Moment.of(1);

    private static PlanRun newRun(boolean test, List<Task> tasks) {
        var request = new PlanApi.PlanStart(
                UUID.randomUUID(), "shop", test, null, false, null, false, false, null, false, false);
        List<PlanRun.Stage> stages = Collections.nCopies(3, new PlanRun.Stage("step", null));
        return new PlanRun(request, "ada", "dr", "1.local", State.RUNNING, NOW, null, stages, tasks, null, null);
    }

    private static Task task(int stage, Kind kind, String client) {
        return task(stage, kind, client, false);
    }

    private static Task task(int stage, Kind kind, String client, boolean early) {
        return new Task(stage, kind, null, client, "dr", "", 0, early, 0, PlanRun.Progress.NONE);
    }

    private static PlanRun with(PlanRun run, int index, TaskState state) {
        List<Task> tasks = new ArrayList<>(run.tasks());
        tasks.set(index, tasks.get(index).with(new PlanRun.Progress(state, NOW, null, null, "")));
        return run.with(run.state(), null, tasks);
    }

    @Test
    void nothingBeginsBeforeWhatItNeedsAndEveryRunEnds() {
        for (int seed = 0; seed < 300; seed++) {
            Random random = new Random(seed);
            List<Task> tasks = new ArrayList<>();
            for (int stage = 0; stage < 3; stage++) {
                for (String client : List.of("a", "b")) {
                    for (Kind kind : List.of(Kind.RESTORE, Kind.START, Kind.CHECK)) {
                        tasks.add(task(stage, kind, client, kind == Kind.RESTORE && random.nextBoolean()));
                    }
                }
            }
            PlanRun run = newRun(seed % 4 == 0, tasks);
            for (int round = 0; !run.state().hasEnded(); round++) {
                assertThat(round).as("seed " + seed).isLessThan(1000);
                run = advance(run, random, "seed " + seed);
            }
            assertThat(run.state() == State.COMPLETE)
                    .as("seed " + seed)
                    .isEqualTo(run.tasks().stream().allMatch(task -> task.state() == TaskState.DONE));
        }
    }

    private static PlanRun advance(PlanRun before, Random random, String seed) {
        PlanRun run = before;
        if (run.state() == State.STOPPED) {
            assertThat(RunRules.ready(run)).as(seed).isEmpty();
            return RunRules.control(
                    run, random.nextBoolean() ? PlanApi.PlanAction.RETRY : PlanApi.PlanAction.SKIP, "ada", NOW);
        }
        for (int index : RunRules.ready(before)) {
            Task task = run.tasks().get(index);
            for (Task earlier : run.tasks().subList(0, index)) {
                boolean isOwn =
                        earlier.stage() == task.stage() && earlier.clientName().equals(task.clientName());
                if (run.changesClients() && !task.early() && (isOwn || earlier.stage() < task.stage())) {
                    assertThat(earlier.state().letsPass()).as(seed).isTrue();
                    assertThat(isOwn && earlier.kind() == Kind.RESTORE && earlier.state() == TaskState.SKIPPED)
                            .as(seed)
                            .isFalse();
                }
            }
            run = with(run, index, TaskState.RUNNING);
        }
        int index = random.nextInt(run.tasks().size());
        if (RunRules.isActive(run.tasks().get(index))) {
            run = with(run, index, random.nextInt(12) == 0 ? TaskState.FAILED : TaskState.DONE);
        }
        return RunRules.settle(run, NOW);
    }

    @Test
    void anEarlyRestoreBeginsWithTheRunButItsStartWaitsForTheStepBefore() {
        PlanRun run = newRun(
                false,
                List.of(task(0, Kind.CHECK, "db"), task(1, Kind.RESTORE, "web", true), task(1, Kind.START, "web")));
        assertThat(RunRules.ready(run)).containsExactly(0, 1);
        run = with(with(run, 0, TaskState.RUNNING), 1, TaskState.DONE);
        assertThat(RunRules.ready(run)).isEmpty();
        assertThat(RunRules.ready(with(run, 0, TaskState.DONE))).containsExactly(2);
    }

    @Test
    void aGuestIsCheckedWhileItIsCopiedButTheRunWaitsForTheCopy() {
        PlanRun run = with(
                newRun(false, List.of(task(0, Kind.RESTORE, "a"), task(0, Kind.CHECK, "a"))), 0, TaskState.COPYING);
        assertThat(RunRules.ready(run)).containsExactly(1);
        assertThat(RunRules.settle(with(run, 1, TaskState.DONE), NOW).state()).isEqualTo(State.RUNNING);
    }

    @Test
    void onlyItsOwnSwitchoverMayChangeTheActiveSite() {
        PlanRun run = newRun(false, List.of(task(0, Kind.SWITCHOVER, ""), task(1, Kind.RESTORE, "a")));
        Epoch next = Epoch.parse("2.dr");
        assertThat(RunRules.inEpoch(run, Epoch.parse("1.local"), false)).contains(run);
        assertThat(RunRules.inEpoch(run, Epoch.parse("2.local"), false))
                .as("a restart")
                .isPresent();
        assertThat(RunRules.inEpoch(run, Epoch.parse("3.local"), false)).isEmpty();
        assertThat(RunRules.inEpoch(run, next, true)).isEmpty();
        assertThat(RunRules.inEpoch(with(run, 0, TaskState.RUNNING), next, false))
                .isEmpty();
        PlanRun moved =
                RunRules.inEpoch(with(run, 0, TaskState.RUNNING), next, true).orElseThrow();
        assertThat(RunRules.inEpoch(with(moved, 0, TaskState.DONE), next, true)).isPresent();
        assertThat(RunRules.inEpoch(with(moved, 0, TaskState.DONE), Epoch.parse("4.dr"), true))
                .isEmpty();
    }
}
