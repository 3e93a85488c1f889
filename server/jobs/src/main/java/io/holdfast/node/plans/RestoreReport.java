package io.holdfast.node.plans;

import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.api.BackupQuery;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.PlanRun;
import io.holdfast.node.api.PlanRun.Kind;
import io.holdfast.node.api.PlanRun.Task;
import io.holdfast.node.api.PlanRun.TaskState;
import io.holdfast.node.api.RunMode;
import io.holdfast.node.jobs.AgentReportTruncator;
import io.holdfast.node.plans.SourceRestores.Purpose;
import io.holdfast.node.state.BackupFactsReader;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.EndReason;
import io.holdfast.standard.RestoreSpec;
import io.holdfast.standard.Source;
import io.holdfast.standard.SourceKind;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Turns the ended job of a restore task into its result, with the age of the data and what the operator must know of it. */
record RestoreReport(ClusterState state, PlanRun run, Task task, Client client, JobRecord job) {
    /** @param history the client's backups */
    TaskResult result(Supplier<List<CatalogRecord>> history) {
        if (job.reason() == EndReason.TARGET_IN_USE) {
            return TaskResult.failed(
                    "%s. Give that up with: holdfast %s. Or keep the machine's data: holdfast client confirm %s"
                            .formatted(job.message(), overwriteCommand(), client.name()));
        }
        if (!job.state().isComplete()) {
            return explainFailure();
        }
        if (task.kind() == Kind.PREVIEW) {
            return TaskResult.done("");
        }
        List<CatalogRecord> backups = history.get();
        UUID piece = job.piece().orElseThrow();
        Optional<CatalogRecord> backup =
                backups.stream().filter(row -> row.piece().equals(piece)).findFirst();
        String caveat = backup.map(row -> caveat(row, backups)).orElse("");
        String time = RestoreSpec.of(job.job())
                .until()
                .map(Instant::toString)
                .or(() -> backup.map(RestoreReport::timeOf))
                .map(moment -> "As of " + moment + ". ")
                .orElse("");
        String later = run.request().dryRun() && run.mode() == RunMode.MOVE
                ? "The move itself takes a new backup, with all later changes. "
                : "";
        TaskResult result = TaskResult.of(job, caveat + time + later);
        return caveat.isEmpty() ? result : new TaskResult(TaskState.WARNING, result.message());
    }

    private String overwriteCommand() {
        String source = task.subject();
        if (run.mode() == RunMode.TEST) {
            return "client warm " + client.name() + " --overwrite";
        }
        return "restore %s:%s --target %2$s --overwrite%s"
                .formatted(client.name(), source, Source.isNamed(source) ? "" : " changed --delete");
    }

    /** A preview finds the servers as they are, and not as the run's hooks will leave them. */
    private TaskResult explainFailure() {
        Purpose purpose = Purpose.of(run, task);
        boolean isDown = job.reason() == EndReason.SERVER_DOWN;
        if (purpose == Purpose.ISOLATED && isDown && !hasHookBefore(Kind::starts)) {
            return TaskResult.notTested(
                    "its server does not run in isolation. Let systemd or the step's 'prepare' hook start it");
        }
        boolean hasRunHooks = task.kind() == Kind.PREVIEW && run.mode() == RunMode.MOVE;
        boolean mayBeCured = switch (job.reason()) {
            case NO_FOLDER -> liesInEarlierSource();
            case SERVER_DOWN -> !hasRunHooks && hasHookBefore(Kind::starts);
            case TARGET_RUNS -> !hasRunHooks && hasHookBefore(kind -> kind.stops() || kind == Kind.PREPARE);
            default -> false;
        };
        if (purpose == Purpose.PREVIEW && mayBeCured) {
            // The restore that follows will tell, except in a test's copy, where that program may not run at all.
            boolean isTriedLater = task.kind() == Kind.PREVIEW
                    && (run.mode() != RunMode.TEST || job.reason() != EndReason.TARGET_RUNS);
            return isTriedLater
                    ? TaskResult.done("Left to the restore, after the hooks and steps before it")
                    : new TaskResult(
                            TaskState.WARNING,
                            "This fails unless a hook or step before it removes the cause: " + job.message());
        }
        return TaskResult.failed(
                (isDown ? "Start its server, or let the step's 'prepare' hook do that. " : "") + job.message());
    }

    /** Whether it is an SQLite file in a folder that an earlier step restores. */
    private boolean liesInEarlierSource() {
        if (!Source.isNamed(task.subject())
                || !Source.parse(task.subject()).method().equals(SourceKind.SQLITE.method())) {
            return false;
        }
        List<Task> restores = run.tasksOf(Kind.RESTORE).stream()
                .filter(other -> other.clientName().equals(task.clientName()))
                .toList();
        return restores.stream()
                .filter(own -> own.subject().equals(task.subject()))
                .anyMatch(own -> restores.stream()
                        .anyMatch(other -> other.stage() < own.stage()
                                && ClientResource.isIn(
                                        Source.parse(task.subject()).what(), other.subject())));
    }

    /** Whether such a hook runs on this machine before the real restore. */
    private boolean hasHookBefore(Predicate<Kind> kind) {
        return run.tasks().stream()
                .filter(other -> other.clientName().equals(task.clientName())
                        && other.machine().equals(task.machine()))
                .takeWhile(other ->
                        other.kind() != Kind.RESTORE || !other.subject().equals(task.subject()))
                .anyMatch(other -> other.kind() != Kind.CHECK && kind.test(other.kind()));
    }

    private static String timeOf(CatalogRecord backup) {
        return Instant.ofEpochSecond(RecoveryPoint.microsOf(backup) / 1_000_000).toString();
    }

    private String caveat(CatalogRecord backup, List<CatalogRecord> backups) {
        if (run.mode() == RunMode.TEST && !SourceRestores.isClean(state, client)) {
            return "The newest backup is suspect or bad, so a run needs --last-clean. ";
        }
        if (hasIncompleteSince(backup, backups)) {
            return "This backup or a later one is incomplete; see: holdfast backups --client %s. "
                    .formatted(client.name());
        }
        if (isBehindMoment(backup)) {
            return "It is older than the run's other continuous sources, which may name data that it lacks. ";
        }
        List<String> stored = BackupFacts.of(backup).sources();
        if (!Source.isNamed(task.subject())
                && stored.stream().noneMatch(one -> ClientResource.isIn(task.subject(), one))) {
            return "This backup has only %s, so the rest was not restored. "
                    .formatted(AgentReportTruncator.truncateLine(stored.stream()
                            .filter(one -> ClientResource.isIn(one, task.subject()))
                            .collect(Collectors.joining(", "))));
        }
        boolean isWarm = client.view().warm() && SourceRestores.isWarmable(task.subject());
        return run.mode() == RunMode.TEST && Purpose.of(run, task) == Purpose.PREVIEW && !isWarm
                ? "It is not warm, so it was only compared, and a run takes longer. "
                : "";
    }

    private boolean isBehindMoment(CatalogRecord backup) {
        Moment common = run.moment();
        RecoveryPoint point = new RecoveryPoint(
                task.subject(), backup, RestoreSpec.of(job.job()).until());
        return common != null
                && run.mode() != RunMode.TEST
                && client.view().continuous()
                && Continuous.isPossible(task.subject())
                && point.micros() < common.micros();
    }

    private boolean hasIncompleteSince(CatalogRecord chosen, List<CatalogRecord> backups) {
        long until = Objects.requireNonNullElse(run.request().atMicros(), Long.MAX_VALUE);
        return backups.stream()
                .filter(row ->
                        row.backupTimeMicros() >= RecoveryPoint.microsOf(chosen) && row.backupTimeMicros() <= until)
                .filter(row ->
                        !BackupQuery.UNDATED.containing(task.subject()).isUnconfirmed(BackupFactsReader.of(state, row)))
                .anyMatch(row -> new RecoveryPoint(task.subject(), row, Optional.empty()).isIncomplete());
    }
}
