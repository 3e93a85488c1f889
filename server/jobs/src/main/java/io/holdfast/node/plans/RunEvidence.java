package io.holdfast.node.plans;

import io.holdfast.node.api.Measure;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.PlanRun;
import io.holdfast.node.api.PlanRun.Kind;
import io.holdfast.node.api.PlanRun.Task;
import io.holdfast.node.api.PlanRun.TaskState;
import io.holdfast.node.api.RecoveryEvent;
import io.holdfast.node.api.RecoveryEvent.Fate;
import io.holdfast.node.api.RecoveryEvent.Result;
import io.holdfast.node.api.RecoveryText;
import io.holdfast.node.api.RunMode;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.state.Objectives;
import io.holdfast.node.state.SiteChanges;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.EpochRecord;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Letters;
import io.holdfast.standard.Micros;
import io.holdfast.standard.RestoreSpec;
import java.util.Comparator;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Measures an ended run for the history. Pure.
 *
 * @param backups finds a backup that the cluster state lacks, by its id
 */
public record RunEvidence(StateQueries queries, PlanRun run, Function<UUID, Optional<CatalogRecord>> backups) {
    public RecoveryEvent event() {
        return new RecoveryEvent(
                run.id(),
                switch (run.mode()) {
                    case TEST -> RecoveryEvent.Kind.TEST;
                    case RECOVER -> RecoveryEvent.Kind.RECOVERY;
                    case REWIND -> RecoveryEvent.Kind.REWIND;
                    case MOVE -> RecoveryEvent.Kind.MOVE;
                },
                run.request().plan(),
                run.site(),
                run.by(),
                run.started(),
                Measure.secondsBetween(
                        run.started().micros(),
                        Objects.requireNonNull(run.ended()).micros()),
                result(),
                failover().flatMap(SiteChanges::lastContact).orElse(null),
                tasks(task -> task.kind() == Kind.RESTORE).map(this::source).toList(),
                0,
                Stream.concat(downtime().stream(), findings()).toList());
    }

    private Stream<Task> tasks(Predicate<Task> filter) {
        return run.tasks().stream().filter(filter);
    }

    private Result result() {
        boolean isUntested = run.mode() == RunMode.TEST
                && tasks(task -> task.state() == TaskState.SKIPPED).findAny().isPresent();
        return switch (run.state()) {
            case COMPLETE -> isUntested ? Result.NOT_TESTED : Result.COMPLETE;
            case COMPLETE_WITH_WARNINGS -> isUntested ? Result.NOT_TESTED : Result.WARNINGS;
            case FAILED -> Result.FAILED;
            case CANCELLED -> Result.CANCELLED;
            case RUNNING, STOPPED -> throw new IllegalStateException("Run " + run.id() + " is " + run.state());
        };
    }

    /** A move that has turned back has no restore, whose time would tell this. */
    private Optional<String> downtime() {
        if (!run.hasTurnedBack()) {
            return Optional.empty();
        }
        String time = RecoveryText.duration(Measure.secondsBetween(
                firstStopMicros(), Objects.requireNonNull(run.ended()).micros()));
        return Optional.of(
                run.failedRestarts().isEmpty()
                        ? "It has turned back. Production was down for %s.".formatted(time)
                        : "It has turned back after %s of downtime, and has left production stopped for an unknown time."
                                .formatted(time));
    }

    /** A move prepares while the clients work. */
    private long firstStopMicros() {
        return firstStart(task -> run.mode() == RunMode.MOVE
                && !task.machine().equals(run.site())
                && (task.kind().stops() || isLastBackup(task)));
    }

    private Stream<String> findings() {
        return tasks(task -> task.state() != TaskState.DONE || task.attempt() > 0)
                .sorted(Comparator.comparing(task -> task.state() != TaskState.FAILED))
                .map(task -> "%s, %s. %s"
                        .formatted(
                                task.title(),
                                task.state() == TaskState.DONE
                                        ? "after a retry"
                                        : Letters.lower(task.state().name()),
                                task.progress().message())
                        .strip());
    }

    /** The failover whose loss this run makes up for. */
    private Optional<EpochRecord> failover() {
        return SiteChanges.of(queries.state()).reversed().stream()
                .filter(change -> change.timeMicros() <= run.started().micros())
                .findFirst()
                .filter(change ->
                        run.mode() == RunMode.RECOVER && change.change().kind().isFailover());
    }

    private RecoveryEvent.Source source(Task task) {
        Objectives objectives = Objectives.of(queries, Objects.requireNonNull(task.client()));
        Fate fate = !hasSucceeded(task) ? Fate.NOT_RESTORED : task.progress().job() == null ? Fate.KEPT : Fate.RESTORED;
        Optional<Long> asOf = fate == Fate.RESTORED ? restoredMicros(task) : Optional.empty();
        Optional<Double> lost =
                asOf.flatMap(data -> lossMicros(task, data).map(loss -> Measure.secondsBetween(data, loss)));
        return new RecoveryEvent.Source(
                task.clientName(),
                task.subject(),
                fate,
                asOf.map(Moment::of).orElse(null),
                fate == Fate.KEPT ? null : Measure.of(lost, objectives.rpo()),
                Measure.of(secondsTaken(task), objectives.rto()));
    }

    private static boolean hasSucceeded(Task task) {
        return task.state() == TaskState.DONE || task.state() == TaskState.WARNING;
    }

    private Optional<Long> restoredMicros(Task task) {
        return Optional.ofNullable(task.progress().job())
                .flatMap(queries.state()::job)
                .flatMap(job -> RestoreSpec.of(job.job())
                        .until()
                        .map(Micros::of)
                        .or(() -> job.piece().flatMap(this::backup).map(RecoveryPoint::microsOf)));
    }

    private Optional<CatalogRecord> backup(UUID piece) {
        return JobPlanner.findBackupJob(queries.state(), piece)
                .flatMap(JobRecord::row)
                .filter(row -> row.piece().equals(piece))
                .or(() -> backups.apply(piece));
    }

    /** Until when the source was written to; empty when unknown. */
    private Optional<Long> lossMicros(Task restore, long dataMicros) {
        if (run.mode() == RunMode.MOVE) {
            Predicate<Task> ofClient = task -> Objects.equals(task.client(), restore.client());
            boolean mayHaveLateWrites = tasks(ofClient.and(Task::seeksLateWrites))
                    .anyMatch(task -> task.subject().equals(restore.subject()) && task.state() != TaskState.DONE);
            return mayHaveLateWrites
                    ? Optional.empty()
                    : Optional.of(firstStart(ofClient.and(RunEvidence::isLastBackup)));
        }
        // Data that is newer than the failover was not lost with the site.
        Optional<EpochRecord> failover = failover().filter(change -> dataMicros <= change.timeMicros());
        return failover.isPresent()
                ? failover.flatMap(SiteChanges::lastContact).map(Moment::micros)
                : Optional.of(run.started().micros());
    }

    private static boolean isLastBackup(Task task) {
        return task.kind() == Kind.LAST_WAL || (task.kind() == Kind.LAST_BACKUP && !task.leavesUnconfirmedData());
    }

    /** When the first of some tasks began, or else the run. */
    private long firstStart(Predicate<Task> filter) {
        return tasks(filter)
                .flatMap(task -> Stream.ofNullable(task.progress().started()))
                .mapToLong(Moment::micros)
                .min()
                .orElse(run.started().micros());
    }

    /** Empty unless the client came up. In a test, a restore with a warning may only have been compared, which is faster. */
    private Optional<Double> secondsTaken(Task restore) {
        boolean cameUp = tasks(task -> task.stage() == restore.stage() || task.kind() == Kind.ISOLATE)
                .filter(task -> Objects.equals(task.client(), restore.client()))
                .allMatch(RunEvidence::hasSucceeded);
        if (!cameUp || (run.mode() == RunMode.TEST && restore.state() == TaskState.WARNING)) {
            return Optional.empty();
        }
        long start = run.started().micros();
        return run.secondsUntilEndOf(restore.stage())
                .map(seconds -> Measure.secondsBetween(firstStopMicros(), start + Math.round(seconds * 1e6)));
    }
}
