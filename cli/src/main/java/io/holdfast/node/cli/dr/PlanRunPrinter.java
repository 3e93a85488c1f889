package io.holdfast.node.cli.dr;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.PlanRun;
import io.holdfast.node.api.PlanRun.Task;
import io.holdfast.node.api.PlanRun.TaskState;
import io.holdfast.node.cli.support.CliException;
import io.holdfast.node.cli.support.CliFormat;
import io.holdfast.node.cli.support.ClusterClient;
import io.holdfast.node.cli.support.CommandOutput;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.cli.support.JobCommandSupport;
import io.holdfast.standard.TimeSpan;
import io.holdfast.standard.UndoCopy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Follows a run of a plan, and prints its report. */
final class PlanRunPrinter {
    /** A larger stage lists only what needs attention. */
    private static final int MAX_LISTED_TASKS = 20;

    /** How long no leader may answer, as during the run's own switchover. */
    private static final Duration MAX_OUTAGE = Duration.ofMinutes(2);

    /** Each answer has the whole run, and takes the leader's time from the restores. */
    private static final Duration POLL_INTERVAL = Duration.ofMillis(400);

    private PlanRunPrinter() {}

    /** Waits until the run ends or stops. */
    static PlanRun follow(ClusterClient cluster, PlanRun started, CommandOutput output) throws InterruptedException {
        PlanRun run = started;
        long answered = System.nanoTime();
        try (CommandOutput.Progress progress = output.progress()) {
            while (run.state() == PlanRun.State.RUNNING) {
                progress.show(currentWork(run));
                Thread.sleep(POLL_INTERVAL);
                try {
                    run = cluster.poll(api -> api.planRun(started.id()));
                    answered = System.nanoTime();
                } catch (ApiException | CliException e) {
                    if (System.nanoTime() - answered > MAX_OUTAGE.toNanos()) {
                        throw e;
                    }
                }
            }
        }
        return run;
    }

    private static String currentWork(PlanRun run) {
        List<Task> active = run.tasks().stream()
                .filter(task -> task.state() == TaskState.RUNNING || task.state() == TaskState.COPYING)
                .toList();
        if (active.isEmpty()) {
            return "Starting";
        }
        Task task = active.reversed().stream()
                .filter(one -> !one.early())
                .findFirst()
                .orElse(active.getLast());
        return "%s (%d of %d): %s%s %s"
                .formatted(
                        run.stages().get(task.stage()).name(),
                        task.stage() + 1,
                        run.stages().size(),
                        task.title(),
                        active.size() == 1 ? "." : ", and " + (active.size() - 1) + " more.",
                        task.progress().message())
                .strip();
    }

    static int exitCode(PlanRun run) {
        return switch (run.state()) {
            case RUNNING, COMPLETE -> ExitCode.DONE;
            case COMPLETE_WITH_WARNINGS -> ExitCode.INCOMPLETE;
            case STOPPED, FAILED, CANCELLED -> ExitCode.FAILED;
        };
    }

    static String format(PlanRun run) {
        List<String> lines = new ArrayList<>();
        if (run.moment() != null) {
            lines.add("Continuous sources as of " + CliFormat.time(run.moment()));
        }
        // What would have followed a failed pre-flight would only bury the failure.
        int shown = run.tasks().stream()
                .filter(task -> run.changesClients() && task.kind().isPreflight() && task.state() == TaskState.FAILED)
                .map(task -> task.stage() + 1)
                .findFirst()
                .orElse(run.stages().size());
        for (int i = 0; i < shown; i++) {
            Long rto = run.stages().get(i).rtoSeconds();
            List<Task> tasks = run.tasksOf(i);
            lines.add(run.stages().get(i).name()
                    + run.secondsUntilEndOf(i)
                            .map(seconds -> ": ended after " + CliFormat.seconds(seconds))
                            .orElse("")
                    + (rto == null
                            ? ""
                            : "; RTO " + TimeSpan.of(Duration.ofSeconds(rto)) + (run.missesRto(i) ? " MISSED" : "")));
            List<Task> listed = tasks.stream()
                    .filter(task ->
                            (tasks.size() <= MAX_LISTED_TASKS && !task.kind().isPreflight())
                                    || (task.state() != TaskState.DONE && task.state() != TaskState.WAITING))
                    .toList();
            listed.forEach(task -> lines.add(format(task)));
            if (listed.size() < tasks.size() && tasks.size() > MAX_LISTED_TASKS) {
                long done = tasks.stream()
                        .filter(task -> task.state() == TaskState.DONE)
                        .count();
                lines.add("  %d of %d done; --json lists each".formatted(done, tasks.size()));
            }
        }
        lines.add("The %s of plan %s at %s is %s."
                .formatted(run.noun(), run.request().plan(), run.site(), run.state()));
        lines.addAll(PlanAdvice.of(run));
        return String.join("\n", lines);
    }

    private static String format(Task task) {
        PlanRun.Progress progress = task.progress();
        boolean needsLog =
                progress.job() != null && (task.state() != TaskState.DONE || task.kind() == PlanRun.Kind.RESTORE);
        return "  %-8s%s%s%s"
                .formatted(
                        task.state(),
                        task.title(),
                        progress.message().isEmpty() ? "" : ": " + progress.message(),
                        needsLog ? " (job " + progress.job() + ")" : "");
    }

    /** Like {@link #format}, and says how to take back a run that has ended and has replaced something. */
    static String report(ClusterClient cluster, PlanRun run) {
        boolean isUndoable = run.changesClients()
                && run.state().hasEnded()
                && !run.hasTurnedBack()
                && JobCommandSupport.isUndoable(cluster, run.id());
        return format(run) + (isUndoable ? "\n" + UndoCopy.hint(run.id()) : "");
    }
}
