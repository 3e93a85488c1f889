package io.holdfast.node.console.dr;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.PlanApi;
import io.holdfast.node.api.PlanRun;
import io.holdfast.node.api.PlanRun.Task;
import io.holdfast.node.api.PlanRun.TaskState;
import io.holdfast.node.api.RunMode;
import io.holdfast.standard.Letters;
import io.holdfast.standard.Site;
import io.holdfast.standard.TimeSpan;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The view model of a run's timeline. */
public record PlanRunPage(
        PlanRun run,
        List<PlanApi.GuestScreen> screens,
        @Nullable ApiException error) {
    /** A larger stage lists only what runs or needs attention. */
    private static final int MAX_TASKS = 50;

    public static String tone(PlanRun.State state) {
        return switch (state) {
            case RUNNING -> "now";
            case COMPLETE -> "good";
            case COMPLETE_WITH_WARNINGS, CANCELLED -> "warn";
            case STOPPED, FAILED -> "bad";
        };
    }

    public static String words(PlanRun.State state) {
        return Letters.lower(state.name()).replace('_', ' ');
    }

    /** What the applications would lack if the failed tasks were skipped. */
    public static List<String> lossesOfSkip(PlanRun run) {
        return run.tasks().stream()
                .filter(task -> task.state() == TaskState.FAILED)
                .flatMap(task -> switch (task.kind()) {
                    case LAST_BACKUP, LAST_WAL ->
                        Stream.of(task.clientName() + " goes on without what it wrote since its previous backup");
                    case RESTORE -> Stream.of(task.clientName() + " is not recovered");
                    default -> Stream.<String>empty();
                })
                .distinct()
                .toList();
    }

    public String title() {
        return "Plan %s: %s at %s".formatted(run.request().plan(), run.noun(), run.site());
    }

    /** Whether this is a plan's move home, after which nothing is left at DR. */
    public boolean hasEndedTheWay(WayHome way) {
        return run.mode() == RunMode.MOVE
                && (run.state() == PlanRun.State.COMPLETE || run.state() == PlanRun.State.COMPLETE_WITH_WARNINGS)
                && run.site().equals(Site.LOCAL.word())
                && way.sites().hasLeader()
                && !way.isOpen()
                && way.plans().stream().anyMatch(plan -> run.id().equals(plan.run()));
    }

    /** A stage's time, against its RTO. */
    public String timing(int stage) {
        Long rto = run.stages().get(stage).rtoSeconds();
        return Stream.concat(
                        run
                                .secondsUntilEndOf(stage)
                                .map(seconds -> String.format(Locale.ROOT, "ended after %.1f s", seconds))
                                .stream(),
                        Stream.ofNullable(rto).map(seconds -> "RTO " + TimeSpan.of(Duration.ofSeconds(seconds))))
                .collect(Collectors.joining("; "));
    }

    public List<ChecklistItem> items(int stage) {
        List<Task> tasks = run.tasksOf(stage);
        List<ChecklistItem> items = new ArrayList<>(tasks.stream()
                .filter(task -> tasks.size() <= MAX_TASKS
                        || (task.state() != TaskState.DONE && task.state() != TaskState.WAITING))
                .map(PlanRunPage::item)
                .toList());
        if (items.size() < tasks.size()) {
            long done = tasks.stream()
                    .filter(task -> task.state() == TaskState.DONE)
                    .count();
            items.addFirst(new ChecklistItem(
                    done == tasks.size() ? "good" : "", done + " of " + tasks.size() + " done", "", ""));
        }
        return items;
    }

    private static ChecklistItem item(Task task) {
        PlanRun.Progress progress = task.progress();
        Moment started = progress.started();
        Moment ended = progress.ended();
        return new ChecklistItem(
                switch (task.state()) {
                    case WAITING -> "";
                    case RUNNING, COPYING -> "now";
                    case DONE -> "good";
                    case WARNING, SKIPPED -> "warn";
                    case FAILED -> "bad";
                },
                task.title(),
                task.state() != TaskState.DONE || started == null || ended == null
                        ? Letters.lower(task.state().name())
                        : String.format(Locale.ROOT, "%.1f s", (ended.micros() - started.micros()) / 1e6),
                progress.message(),
                progress.job() == null ? "" : "/jobs/" + progress.job());
    }
}
