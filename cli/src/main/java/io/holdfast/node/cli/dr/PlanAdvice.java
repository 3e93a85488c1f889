package io.holdfast.node.cli.dr;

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

/** What an operator must do after a run of a plan. Pure. */
final class PlanAdvice {
    private static final int MAX_NAMES = 5;

    private PlanAdvice() {}

    static List<String> of(PlanRun run) {
        List<String> lines = new ArrayList<>();
        switch (run.state()) {
            case RUNNING -> lines.add("Follow it with: holdfast plan runs " + run.id() + " --wait");
            case STOPPED ->
                lines.add("Remove the cause, then: holdfast plan retry %1$s. Or go on without: holdfast plan skip %1$s"
                        .formatted(run.id()));
            case CANCELLED -> {
                if (run.changesClients()
                        && has(
                                run,
                                task -> task.kind().stops() && task.progress().started() != null)) {
                    lines.add("What it has stopped stays stopped. Start that again with: holdfast plan run "
                            + run.request().plan());
                }
            }
            case COMPLETE, COMPLETE_WITH_WARNINGS -> {
                if (run.changesClients()) {
                    addAfterRecovery(run, lines);
                }
            }
            case FAILED -> {}
        }
        if (!run.request().trusted()
                && has(
                        run,
                        task -> task.state() == TaskState.FAILED
                                && task.kind() == Kind.RESTORE
                                && Source.isNamed(task.subject()))) {
            lines.add("To trust the backups of databases and guests, repeat the first command with --trusted.");
        }
        return lines;
    }

    private static void addAfterRecovery(PlanRun run, List<String> lines) {
        boolean isMove = run.mode() == RunMode.MOVE;
        if (isMove) {
            addClientsWithout(
                    run,
                    task -> task.kind().stops(),
                    "No hook has stopped the old machines of %s. Stop their applications now, since later writes stay there.",
                    lines);
        }
        addClientsWithout(
                run,
                task -> task.kind() == Kind.START,
                "No hook has started %s. Start their applications and database servers yourself.",
                lines);
        if (isMove && run.site().equals(Site.LOCAL.word())) {
            lines.add(
                    "The stand-ins keep their data. To let a warm one follow again, see what that replaces: holdfast client warm CLIENT --overwrite --dry-run");
        }
    }

    /** Adds a line that names the restored clients without such a task, if there are any. */
    private static void addClientsWithout(PlanRun run, Predicate<Task> wanted, String line, List<String> lines) {
        Set<String> others =
                run.tasks().stream().filter(wanted).map(Task::clientName).collect(Collectors.toSet());
        List<String> names = run.tasks().stream()
                .filter(task -> task.kind() == Kind.RESTORE && task.progress().job() != null)
                .map(Task::clientName)
                .filter(name -> !others.contains(name))
                .distinct()
                .toList();
        if (!names.isEmpty()) {
            lines.add(line.formatted(names.size() <= MAX_NAMES ? String.join(", ", names) : names.size() + " clients"));
        }
    }

    private static boolean has(PlanRun run, Predicate<Task> filter) {
        return run.tasks().stream().anyMatch(filter);
    }
}
