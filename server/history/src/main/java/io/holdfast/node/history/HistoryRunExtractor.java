package io.holdfast.node.history;

import io.holdfast.catalog.proto.v1.HistoryRun;
import io.holdfast.catalog.proto.v1.HistoryRun.Outcome;
import io.holdfast.node.health.BackupFreshness;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.jobs.ScheduledJobIds;
import io.holdfast.node.schedule.BackupStartTimes;
import io.holdfast.node.schedule.JobScheduler;
import io.holdfast.node.state.ClientOwnership;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.standard.ScheduleResource;
import io.holdfast.standard.Uuid7;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/** Extracts the history's runs from the cluster state. Pure. */
final class HistoryRunExtractor {

    private HistoryRunExtractor() {}

    /**
     * Returns a job's outcome for the history. Empty for a dry run, a cancelled or refused restore, and a backup that is
     * running or continued by another job.
     */
    static Optional<Outcome> outcome(JobRecord job) {
        if (!job.isLiveBackup()) {
            boolean ended = job.state().isComplete()
                    || (job.state() == JobState.FAILED && !job.reason().isRefusal());
            return job.isRestore() && ended && !JobPlanner.isPreparation(job.job())
                    ? Optional.of(job.state().isComplete() ? Outcome.RESTORED : Outcome.RESTORE_FAILED)
                    : Optional.empty();
        }
        return switch (job.state()) {
            case OPEN, CHECKPOINTED -> Optional.empty();
            case CANCELLED -> Optional.of(Outcome.CANCELLED);
            case FAILED -> Optional.of(Outcome.FAILED);
            case COMPLETE -> Optional.of(completedOutcome(job, Outcome.GOOD, Outcome.GOOD_AT_BOTH));
            case COMPLETE_WITH_WARNINGS -> Optional.of(completedOutcome(job, Outcome.WARNED, Outcome.WARNED_AT_BOTH));
        };
    }

    private static Outcome completedOutcome(JobRecord job, Outcome atOne, Outcome atBoth) {
        if (job.row().filter(JobRecord::hasAllSources).isEmpty()) {
            return Outcome.FAILED;
        }
        return job.isProtected() ? atBoth : atOne;
    }

    static HistoryRun of(JobRecord job, Outcome outcome) {
        return run(ClientOwnership.sourceClientOf(job), job.id(), job.openedMicros(), outcome)
                .setStoredBytes(job.isLiveBackup() ? job.totals().bytesStored() : 0)
                .setMillis(Math.max(1, job.workMillis()))
                .setBytes(job.totals().sourceBytes())
                .build();
    }

    private static HistoryRun.Builder run(UUID client, UUID job, long micros, Outcome outcome) {
        return HistoryRun.newBuilder()
                .setClient(client.toString())
                .setJob(job.toString())
                .setMicros(micros)
                .setOutcome(outcome);
    }

    /**
     * Returns the scheduled starts that have no job and whose start window closed in {@code (after, until]}, each under the id
     * its job would have had. Ignores starts before the client's plan last changed, or before the oldest retained job.
     */
    static Stream<HistoryRun> missedRuns(StateQueries queries, Instant after, Instant until) {
        ClusterState state = queries.state();
        Instant known = Instant.ofEpochMilli(
                state.jobHistoryStart().map(JobRecord::openedMicros).orElse(0L) / 1000);
        Instant from = known.isAfter(after) ? known : after;
        Map<String, List<Instant>> starts = new HashMap<>();
        return queries.clients().stream()
                .filter(client -> !client.view().retired() && !client.view().roaming())
                .flatMap(client -> missedRuns(
                        queries,
                        client,
                        starts.computeIfAbsent(
                                client.view().group(),
                                _ -> JobScheduler.backupScheduleOf(queries, client)
                                        .map(s -> elapsedStarts(queries, s, known, from, until))
                                        .orElse(List.of()))));
    }

    private static Stream<HistoryRun> missedRuns(
            StateQueries queries, StateQueries.Client client, List<Instant> starts) {
        long planned = starts.isEmpty() ? 0 : BackupFreshness.scheduledSinceMicros(queries, client);
        return starts.stream()
                .map(Instant::toEpochMilli)
                .filter(due -> due * 1000 > planned)
                .map(due -> ScheduledJobIds.jobId(client.id(), due))
                .filter(job -> queries.state().job(job).isEmpty())
                .map(job -> run(client.id(), job, Uuid7.epochMillis(job) * 1000, Outcome.MISSED)
                        .build());
    }

    /** Returns the scheduled starts later than {@code known} whose start window closed in {@code (after, until]}. */
    private static List<Instant> elapsedStarts(
            StateQueries queries, ScheduleResource schedule, Instant known, Instant after, Instant until) {
        Stream<Instant> later = Stream.iterate(
                        JobScheduler.firstStart(schedule, after, until),
                        Optional::isPresent,
                        last -> JobScheduler.firstStart(schedule, last.orElseThrow(), until))
                .map(Optional::orElseThrow);
        return Stream.concat(JobScheduler.latestStart(schedule, known, after).stream(), later)
                .filter(start -> {
                    Instant over = BackupStartTimes.startDeadline(queries, schedule, start);
                    return over.isAfter(after) && !over.isAfter(until);
                })
                .toList();
    }
}
