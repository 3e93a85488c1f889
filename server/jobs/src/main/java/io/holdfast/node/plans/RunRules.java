package io.holdfast.node.plans;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.PlanApi;
import io.holdfast.node.api.PlanRun;
import io.holdfast.node.api.PlanRun.Kind;
import io.holdfast.node.api.PlanRun.State;
import io.holdfast.node.api.PlanRun.Task;
import io.holdfast.node.api.PlanRun.TaskState;
import io.holdfast.node.api.RunMode;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/** Decides which tasks of a run may begin, when it stops or ends, and what retry, skip and cancel do. Pure. */
public final class RunRules {
    private RunRules() {}

    /** A test and a dry run go on after a failure, to find all faults at once. A move that has turned back starts all that it can. */
    private static boolean letsPass(PlanRun run, Task task) {
        return task.state().letsPass() || (task.state() == TaskState.FAILED && !waitsAfterFailure(run));
    }

    private static boolean waitsAfterFailure(PlanRun run) {
        return run.changesClients() && !run.hasTurnedBack();
    }

    /** Returns the indexes of the waiting tasks that may begin. */
    static List<Integer> ready(PlanRun run) {
        List<Task> tasks = run.tasks();
        List<Task> open = tasks.stream().filter(task -> !letsPass(run, task)).toList();
        if (run.state() != State.RUNNING || open.isEmpty()) {
            return List.of();
        }
        if (open.getFirst().kind() == Kind.BACKUP && has(run, TaskState.COPYING)) {
            return List.of(); // that machine is not in service yet
        }
        int stage = open.getFirst().stage();
        Map<String, Kind> firstOpenKind = new HashMap<>();
        open.stream()
                .filter(task -> task.stage() == stage)
                .forEach(task -> firstOpenKind.merge(
                        task.clientName(), task.kind(), BinaryOperator.minBy(Comparator.naturalOrder())));
        return IntStream.range(0, tasks.size())
                .filter(i -> {
                    Task task = tasks.get(i);
                    return task.state() == TaskState.WAITING
                            && (task.early()
                                    || (task.stage() == stage && task.kind() == firstOpenKind.get(task.clientName())));
                })
                .boxed()
                .toList();
    }

    static boolean keepsDown(PlanRun run, UUID client, Site machine, String server) {
        boolean isDown = false;
        for (Task task : run.tasks()) {
            if (client.equals(task.client())
                    && task.machine().equals(machine.word())
                    && task.state() != TaskState.WAITING) {
                isDown = switch (task.kind()) {
                    case SHUTDOWN -> true;
                    case RESTORE -> isDown || task.subject().equals(server);
                    case START -> isDown && isActive(task);
                    default -> isDown;
                };
            }
        }
        return isDown;
    }

    static boolean isActive(Task task) {
        return task.state() == TaskState.RUNNING || task.state() == TaskState.COPYING;
    }

    /** Stops or ends a run that has nothing more to do. */
    static PlanRun settle(PlanRun run, Moment now) {
        if (run.state() != State.RUNNING
                || has(run, TaskState.RUNNING)
                || !ready(run).isEmpty()) {
            return run;
        }
        if (has(run, TaskState.FAILED)) {
            if (TurnBack.isDue(run)) {
                return settle(TurnBack.apply(run, now), now);
            }
            return waitsAfterFailure(run)
                    ? run.with(State.STOPPED, null, run.tasks())
                    : run.with(State.FAILED, now, run.tasks());
        }
        if (has(run, TaskState.COPYING)) {
            return run;
        }
        boolean hasWarnings = has(run, TaskState.WARNING)
                || has(run, TaskState.SKIPPED)
                || (run.mode() == RunMode.TEST
                        && IntStream.range(0, run.stages().size()).anyMatch(run::missesRto));
        return run.with(hasWarnings ? State.COMPLETE_WITH_WARNINGS : State.COMPLETE, now, run.tasks());
    }

    private static boolean has(PlanRun run, TaskState state) {
        return run.tasks().stream().anyMatch(task -> task.state() == state);
    }

    /**
     * Carries a run over its own switchover, and over a restart of its site, which continues alone in the very next epoch. Empty
     * after any other change of epoch, such as a failover or {@code recover}, since the machines may then have data that the run
     * does not know of.
     */
    static Optional<PlanRun> inEpoch(PlanRun run, Epoch epoch, boolean isPlanned) {
        boolean isOwn = isPlanned
                && run.changesClients()
                && epoch.site().word().equals(run.site())
                && run.tasks().stream()
                        .anyMatch(task -> task.kind() == Kind.SWITCHOVER
                                && (task.state() == TaskState.RUNNING || task.state() == TaskState.FAILED));
        Epoch before = Epoch.parse(run.epoch());
        boolean continues = epoch.equals(before) || (epoch.site() == before.site() && epoch.n() == before.n() + 1);
        return Optional.of(run.inEpoch(epoch.toString())).filter(_ -> isOwn || continues);
    }

    /** @throws ApiException if the run is in no state for it */
    public static PlanRun control(PlanRun run, PlanApi.PlanAction action, String by, Moment now) {
        if (run.state().hasEnded() || (action != PlanApi.PlanAction.CANCEL && run.state() != State.STOPPED)) {
            throw ApiException.refused(
                    "The %s of plan %s %s"
                            .formatted(
                                    run.noun(),
                                    run.request().plan(),
                                    run.state().hasEnded() ? "has ended" : "has not stopped"),
                    "See: holdfast plan runs " + run.id());
        }
        List<Task> failed = run.tasks().stream()
                .filter(task -> task.state() == TaskState.FAILED)
                .toList();
        return switch (action) {
            case CANCEL -> cancel(run, "Cancelled by " + by, now);
            case RETRY ->
                run.with(
                        State.RUNNING,
                        null,
                        run.tasks().stream()
                                .map(task -> failed.contains(task) ? task.retried() : task)
                                .toList());
            case SKIP -> skip(run, failed, by, now);
        };
    }

    /** A machine whose restore is skipped has outdated data, so nothing of that step is started on it. */
    private static PlanRun skip(PlanRun run, List<Task> failed, String by, Moment now) {
        if (failed.stream().anyMatch(task -> task.kind() == Kind.SWITCHOVER)) {
            throw ApiException.refused(
                    "The switchover cannot be skipped",
                    "Remove its cause and retry. Or cancel, and start the clients again with: holdfast plan run "
                            + run.request().plan());
        }
        Predicate<Task> followsFailedRestore = task -> task.state() == TaskState.WAITING
                && failed.stream()
                        .anyMatch(one -> one.kind() == Kind.RESTORE
                                && one.stage() == task.stage()
                                && one.clientName().equals(task.clientName()));
        return run.with(
                State.RUNNING,
                null,
                withSkipped(run, followsFailedRestore.or(failed::contains), "Skipped by " + by, now));
    }

    public static PlanRun cancel(PlanRun run, String message, Moment now) {
        return run.with(
                State.CANCELLED,
                now,
                withSkipped(
                        run,
                        task -> task.state() == TaskState.WAITING || task.state() == TaskState.RUNNING,
                        message,
                        now));
    }

    private static List<Task> withSkipped(PlanRun run, Predicate<Task> filter, String message, Moment now) {
        return run.tasks().stream()
                .map(task -> {
                    PlanRun.Progress old = task.progress();
                    String text = message
                            + (task.state() == TaskState.FAILED
                                    ? ", after: " + old.message()
                                    : task.state() == TaskState.RUNNING
                                            ? "; it had begun, and a hook runs on until its timeout"
                                            : "");
                    return filter.test(task)
                            ? task.with(new PlanRun.Progress(TaskState.SKIPPED, old.started(), now, old.job(), text))
                            : task;
                })
                .toList();
    }
}
