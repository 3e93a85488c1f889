package io.holdfast.node.cli.dr;

import io.holdfast.node.api.PlanRun;
import io.holdfast.node.api.PlanRun.Kind;
import io.holdfast.node.api.PlanRun.Task;
import io.holdfast.node.api.PlanRun.TaskState;
import io.holdfast.node.api.RunMode;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.standard.Source;
import io.holdfast.standard.TimeSpan;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** What an operator must do after a run of a plan. Pure. */
final class PlanAdvice {
    private static final int MAX_NAMES = 5;

    private PlanAdvice() {}

    static List<String> of(PlanRun run) {
        List<String> lines = new ArrayList<>();
        switch (run.state()) {
            case RUNNING -> lines.add("Follow it with: holdfast plan runs " + run.id() + " --wait");
            case STOPPED ->
                lines.add((has(run, task -> task.kind().isPreflight() && task.state() == TaskState.FAILED)
                                ? "The pre-flight has failed, so production was not stopped. "
                                : "")
                        + "Remove the cause, then: holdfast plan retry %1$s. Or go on without: holdfast plan skip %1$s"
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
                } else if (run.mode() == RunMode.TEST) {
                    lines.add(verdictOfTest(run) + " Production and the warm copies are untouched.");
                    if (run.tasksOf(Kind.ISOLATE).size() > 1) {
                        lines.add(
                                "In the test, the clients' names led to DR. In a real run they must too: see to that in DNS, in the stand-ins' /etc/hosts, or in a prepare hook.");
                    }
                }
            }
            case FAILED -> {
                if (run.hasTurnedBack()) {
                    lines.add(
                            run.failedRestarts().isEmpty()
                                    ? "Nothing was moved. The old machines stay in service, and their start hooks have run again. Remove the cause, and repeat the move."
                                    : "Nothing was moved, and production is STILL STOPPED where a start has failed above. Start it or remove the cause, then: holdfast plan run "
                                            + run.request().plan());
                }
            }
        }
        if (!run.request().trusted()
                && has(
                        run,
                        task -> task.state() == TaskState.FAILED
                                && (task.kind() == Kind.RESTORE || task.kind() == Kind.PREVIEW)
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
    }

    private static String verdictOfTest(PlanRun test) {
        if (has(test, task -> task.state() == TaskState.SKIPPED)) {
            return "Not tested in full, so a run may still fail.";
        }
        int last = test.stages().size() - 1;
        return "%s: about %s to recover%s."
                .formatted(
                        IntStream.rangeClosed(0, last).anyMatch(test::missesRto) ? "Too slow" : "Ready",
                        CliFormat.seconds(test.secondsUntilEndOf(last).orElse(0.0)),
                        test.stages().stream()
                                .flatMap(stage -> Stream.ofNullable(stage.rtoSeconds()))
                                .min(Long::compare)
                                .map(rto -> ", RTO " + TimeSpan.of(Duration.ofSeconds(rto)))
                                .orElse(""));
    }

    /** Adds a line that names the restored clients without such a task, if there are any. */
    private static void addClientsWithout(PlanRun run, Predicate<Task> wanted, String line, List<String> lines) {
        Set<String> others =
                run.tasks().stream().filter(wanted).map(Task::clientName).collect(Collectors.toSet());
        List<String> names = run.tasks().stream()
                .filter(task ->
                        task.kind() == Kind.RESTORE && (task.progress().job() != null || run.mode() != RunMode.MOVE))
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
