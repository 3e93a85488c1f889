package io.holdfast.node.schedule;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Moment;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.replication.state.DerivedValueCache;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.StateList;
import io.holdfast.standard.PolicyResource;
import io.holdfast.standard.Source;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Whether a client meets its policy's RPO: only changes within that time may be lost. Pure.
 *
 * @param target the policy's RPO
 * @param lastGoodMicros when the newest good backup of its sources began or, without one, when the client was added
 * @param lastGreenMicros likewise, for backups as safe as the policy requires: with {@code dr-data}, stored at both sites
 * @param backupDuration how long its recent backups took; zero if unknown
 * @param dueMicros when the next backup has to begin
 * @param running whether a backup is in progress
 */
public record RpoCompliance(
        Duration target,
        long lastGoodMicros,
        long lastGreenMicros,
        Duration backupDuration,
        long dueMicros,
        boolean running) {
    /** The backup duration is that of the slowest of this many recent good backups. */
    private static final int DURATION_SAMPLES = 3;

    private static final Duration FIRST_BACKUP_DELAY = Duration.ofMinutes(1);
    private static final Duration INITIAL_RETRY_DELAY = Duration.ofMinutes(5);
    private static final Duration MAX_RETRY_DELAY = Duration.ofHours(6);

    /** Returns the compliance of each client that has an RPO. */
    public static Map<UUID, RpoCompliance> byClient(StateQueries queries, long nowMicros) {
        Set<UUID> running = queries.state().openJobs().stream()
                .filter(job -> isBackup(job, nowMicros))
                .map(JobRecord::client)
                .collect(Collectors.toSet());
        boolean twoSites = !queries.state().hasOneSite();
        Map<UUID, RpoCompliance> byClient = new HashMap<>();
        for (Client client : queries.clients()) {
            UUID id = client.id();
            target(queries, client)
                    .map(target -> of(queries, client, target, twoSites, running.contains(id), nowMicros))
                    .ifPresent(point -> byClient.put(id, point));
        }
        return byClient;
    }

    private static boolean isBackup(JobRecord job, long nowMicros) {
        return job.isLiveBackup() && !Moment.isToCome(job.openedMicros(), nowMicros);
    }

    /** The recent backups of a client's own sources, read newest first and only as far as needed. */
    private static final class History {
        final List<JobRecord> goodBackups = new ArrayList<>();

        /** The failures since the newest good backup. */
        final List<JobRecord> failedBackups = new ArrayList<>();

        Optional<JobRecord> newestGreen = Optional.empty();

        private final Query criteria;

        /** The inputs of a history other than the jobs. The current time matters only if a job is dated in the future. */
        private record Query(String source, boolean atBothSites) {}

        /** Caches the history until the client's job list changes, because the scheduler asks every second. */
        private static final DerivedValueCache.Key<History> CACHE_KEY = new DerivedValueCache.Key<>();

        static History of(StateList<JobRecord> jobs, Query criteria, long nowMicros) {
            if (jobs.isEmpty() || Moment.isToCome(jobs.getFirst().openedMicros(), nowMicros)) {
                return new History(jobs, criteria, nowMicros);
            }
            return jobs.derived()
                    .get(
                            CACHE_KEY,
                            known -> known.criteria.equals(criteria),
                            () -> new History(jobs, criteria, nowMicros));
        }

        private History(List<JobRecord> jobs, Query criteria, long nowMicros) {
            this.criteria = criteria;
            for (JobRecord job : jobs) {
                if (goodBackups.size() == DURATION_SAMPLES && newestGreen.isPresent()) {
                    break;
                }
                if (isBackup(job, nowMicros)
                        && job.state() != JobState.OPEN
                        && Source.place(job.input()).equals(criteria.source())) {
                    addJob(job, !criteria.atBothSites() || job.isProtected());
                }
            }
        }

        private void addJob(JobRecord job, boolean isGreen) {
            if (!job.isGoodBackup()) {
                if (goodBackups.isEmpty()) {
                    failedBackups.add(job);
                }
                return;
            }
            if (goodBackups.size() < DURATION_SAMPLES) {
                goodBackups.add(job);
            }
            if (newestGreen.isEmpty() && isGreen) {
                newestGreen = Optional.of(job);
            }
        }

        /** Excludes the wait for replication, because the other site may be down for days. */
        long slowestMicros() {
            long slowest = 0;
            for (JobRecord job : goodBackups) {
                slowest = Math.max(slowest, job.endedMicros() - job.openedMicros());
            }
            return slowest;
        }
    }

    private static Optional<Duration> target(StateQueries queries, Client client) {
        try {
            return queries.noBackupReason(client, queries.activeSite()).isPresent()
                    ? Optional.empty()
                    : queries.policy(client).rpoOf(client.view().critical());
        } catch (ApiException e) {
            return Optional.empty(); // its group or policy is gone, which is reported elsewhere
        }
    }

    private static RpoCompliance of(
            StateQueries queries, Client client, Duration rpo, boolean twoSites, boolean running, long nowMicros) {
        boolean atBothSites = twoSites && queries.policy(client).greenAt() == PolicyResource.GreenAt.DR_DATA;
        History history = History.of(
                queries.state().jobsOf(client.id()),
                new History.Query(client.view().backupRoot(), atBothSites),
                nowMicros);
        List<JobRecord> good = history.goodBackups;
        long durationMicros = history.slowestMicros();
        long target = micros(rpo);
        long added = BackupStartTimes.addedMicros(client.id());
        long since = good.isEmpty() ? added : good.getFirst().openedMicros();
        long green = history.newestGreen.map(JobRecord::openedMicros).orElse(added);
        // Start early by 2.5 backup durations plus a tenth of the target, because jobs may have to
        // queue.
        // A new critical client is not hurried: its machine may still be being set up.
        long due = good.isEmpty() && queries.policy(client).rpo().isPresent()
                ? since + micros(FIRST_BACKUP_DELAY)
                : since + Math.max(0, target - durationMicros * 5 / 2 - target / 10);
        List<JobRecord> failed = history.failedBackups;
        if (!failed.isEmpty()) {
            long pause = micros(INITIAL_RETRY_DELAY) << Math.min(failed.size() - 1, 10);
            long last = failed.stream().mapToLong(JobRecord::endedMicros).max().orElseThrow();
            due = Math.max(due, last + Math.min(pause, Math.min(target, micros(MAX_RETRY_DELAY))));
        }
        return new RpoCompliance(rpo, since, green, Duration.of(durationMicros, ChronoUnit.MICROS), due, running);
    }

    private static long micros(Duration duration) {
        return TimeUnit.MILLISECONDS.toMicros(duration.toMillis());
    }

    /** Whether more would be lost now than the policy allows. */
    public boolean isMissed(long nowMicros) {
        return nowMicros - lastGreenMicros > micros(target);
    }

    /** Whether the newest good backup is older than the RPO, regardless of replication. */
    public boolean isLate(long nowMicros) {
        return nowMicros - lastGoodMicros > micros(target);
    }

    /** Whether backups take so long that the target cannot be held, however often they begin. */
    public boolean isTooSlow() {
        return backupDuration.compareTo(target) >= 0;
    }
}
