package io.holdfast.node.plans;

import io.holdfast.node.api.Moment;
import io.holdfast.node.api.PlanRun;
import io.holdfast.node.api.PlanRun.Kind;
import io.holdfast.node.api.PlanRun.Task;
import io.holdfast.node.api.PlanRun.TaskState;
import io.holdfast.node.api.RunMode;
import io.holdfast.standard.Site;
import io.holdfast.standard.Source;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Starts the old machines again when a move has stopped them, and fails while they still have all of the data. Pure. */
final class TurnBack {
    private TurnBack() {}

    /**
     * An operator who has skipped a client's failure knows of its trouble, and must be able to skip the next one too.
     *
     * @param run has failed tasks, and none that runs
     */
    static boolean isDue(PlanRun run) {
        Set<String> known = clientsOf(run, task -> task.state() == TaskState.SKIPPED);
        return run.mode() == RunMode.MOVE
                && run.changesClients()
                && !run.hasTurnedBack()
                && !stoppedClients(run).isEmpty()
                && !known.containsAll(clientsOf(run, task -> task.state() == TaskState.FAILED))
                && run.tasks().stream()
                        .noneMatch(task -> (task.kind() == Kind.SWITCHOVER && task.state() == TaskState.DONE)
                                || (task.kind() == Kind.RESTORE && task.state() != TaskState.WAITING));
    }

    private static Set<String> stoppedClients(PlanRun run) {
        return stops(run).map(Task::clientName).collect(Collectors.toSet());
    }

    /** What has begun to stop the old machines. */
    private static Stream<Task> stops(PlanRun run) {
        return run.tasks().stream()
                .filter(task -> task.kind().stops()
                        && !task.machine().equals(run.site())
                        && task.progress().started() != null);
    }

    private static Set<String> clientsOf(PlanRun run, Predicate<Task> filter) {
        return run.tasks().stream().filter(filter).map(Task::clientName).collect(Collectors.toSet());
    }

    /** Replaces all that has not begun by the steps' hooks and checks on the old machines. */
    static PlanRun apply(PlanRun run, Moment now) {
        String old = Site.ofWord(run.site()).peer().word();
        Set<String> stopped = stoppedClients(run);
        List<Task> tasks = new ArrayList<>(run.tasks().stream()
                .filter(task -> task.state() != TaskState.WAITING)
                .toList());
        List<PlanRun.Stage> stages =
                new ArrayList<>(run.stages().subList(0, tasks.getLast().stage() + 1));
        var done = new PlanRun.Progress(TaskState.DONE, now, now, null, "");
        tasks.add(new Task(stages.size(), Kind.TURN_BACK, null, "", old, "to " + old, 0, false, 0, done));
        stages.add(new PlanRun.Stage("turn back", null));
        List<String> unstarted = stopped.stream()
                .filter(client -> lacksStart(run, client))
                .sorted()
                .toList();
        for (String client : unstarted) {
            Task stop = stops(run)
                    .filter(task -> task.clientName().equals(client))
                    .findFirst()
                    .orElseThrow();
            var failed = new PlanRun.Progress(
                    TaskState.FAILED,
                    now,
                    now,
                    null,
                    "The plan has no start hook for it. Start its application yourself");
            tasks.add(new Task(stages.size(), Kind.START, stop.client(), client, old, "", 0, false, 0, failed));
        }
        if (!unstarted.isEmpty()) {
            stages.add(new PlanRun.Stage("left stopped at " + old, null));
        }
        for (int step = 0; step < run.stages().size(); step++) {
            for (Task task : run.tasksOf(step)) {
                if (task.state() == TaskState.WAITING && task.kind().starts() && stopped.contains(task.clientName())) {
                    tasks.add(task.movedTo(stages.size(), old));
                }
            }
            if (tasks.getLast().stage() == stages.size()) {
                stages.add(new PlanRun.Stage(
                        "start %s again at %s".formatted(run.stages().get(step).name(), old), null));
            }
        }
        return run.with(stages, tasks);
    }

    /** Whether a hook has stopped something that no hook starts. A prepare hook starts a database server, but no application. */
    private static boolean lacksStart(PlanRun run, String client) {
        Predicate<Task> isOwnHook = task -> task.clientName().equals(client) && !Source.isNamed(task.subject());
        Predicate<Kind> has = kind -> run.tasksOf(kind).stream().anyMatch(isOwnHook);
        return !has.test(Kind.START)
                && stops(run).filter(isOwnHook).anyMatch(stop -> stop.kind() == Kind.STOP || !has.test(Kind.PREPARE));
    }
}
