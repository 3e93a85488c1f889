package io.holdfast.node.schedule;

import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.schedule.DueBackupQueue.DueBackup;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.standard.EndReason;
import io.holdfast.standard.Micros;
import io.holdfast.standard.ScheduleResource;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** Decides when a connected roaming client is backed up: after a start of its schedule, and after an interruption. Pure. */
final class RoamingBackups {

    /** Doubles with each interruption within a day, so that a client with a bad link cannot flood the cluster state with jobs. */
    private static final Duration INITIAL_RETRY_DELAY = Duration.ofSeconds(5);

    private RoamingBackups() {}

    static Optional<DueBackup> dueBackup(
            StateQueries queries, BackupStartTimes startTimes, Client client, Instant now) {
        List<JobRecord> backups = queries.state().jobsOf(client.id()).stream()
                .filter(JobRecord::isLiveBackup)
                .filter(j -> JobPlanner.coversAllSources(j.input(), client.view()))
                .toList();
        Optional<JobRecord> last = backups.stream().findFirst();
        if (last.filter(j -> j.state() == JobState.OPEN || j.awaitsSuccessor()).isPresent()) {
            return Optional.empty();
        }
        Instant lastAttempt = last.map(JobRecord::openedMicros)
                .or(() -> queries.state().lastGoodBackupMicros(client.id()))
                .map(micros -> Instant.ofEpochMilli(micros / 1000))
                .orElseGet(() -> BackupStartTimes.addedAt(client));
        long dayAgo = Micros.of(now.minus(Duration.ofDays(1)));
        long recent = backups.stream()
                .takeWhile(j -> isInterrupted(j) && j.openedMicros() > dayAgo)
                .count();
        Optional<String> level = startTimes
                .latestStart(client)
                .filter(lastAttempt::isBefore)
                .flatMap(_ -> JobScheduler.backupScheduleOf(queries, client))
                .map(ScheduleResource::level)
                .or(() -> last.filter(j -> isInterrupted(j) || JobScheduler.isLost(queries.state(), j))
                        .filter(_ -> !now.isBefore(lastAttempt.plus(retryDelay(recent))))
                        .map(JobRecord::level));
        return level.map(word -> new DueBackup(client.id(), now, word, now, Optional.empty()));
    }

    private static Duration retryDelay(long interruptions) {
        return INITIAL_RETRY_DELAY.multipliedBy(1L << Math.min(interruptions, 12));
    }

    private static boolean isInterrupted(JobRecord job) {
        return job.state() == JobState.CANCELLED && job.reason() == EndReason.INTERRUPTED;
    }
}
