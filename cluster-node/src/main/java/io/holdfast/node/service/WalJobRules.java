package io.holdfast.node.service;

import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Source;
import io.holdfast.standard.WalSource;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/**
 * What the cluster state says of the WAL jobs of one source, and when the next one begins. Pure.
 *
 * @param jobs newest first, without the adopted checkpoints
 * @param pieces the jobs that have made a backup, newest first, with those
 * @param lastBackupMicros when the newest backup of the server ended; 0 if none is known
 * @param backupRuns whether an ordinary backup of the client is open
 */
record WalJobRules(
        List<JobRecord> jobs, List<JobRecord> pieces, long lastBackupMicros, boolean backupRuns) {
    private static final Duration FIRST_RETRY = Duration.ofSeconds(5);
    private static final Duration LONGEST_RETRY = Duration.ofMinutes(1);

    /** Beyond so many jobs in an hour, the next one waits {@link #THROTTLED}: the cluster state keeps only so many. */
    private static final int MOST_PER_HOUR = 30;

    private static final Duration THROTTLED = Duration.ofMinutes(5);

    /** After a job that was stopped early: whoever has cancelled it may need a moment without one, as for a rename. */
    private static final Duration AFTER_STOP = Duration.ofSeconds(30);

    private static final Duration FULL_LENGTH = Duration.ofMinutes(55);

    static WalJobRules of(ClusterState state, UUID client, String source) {
        List<JobRecord> all =
                state.jobsOf(client).stream()
                        .filter(job -> job.isLog() && sourceOf(job).equals(source))
                        .toList();
        return new WalJobRules(
                all.stream().filter(job -> !job.recovered()).toList(),
                all.stream().filter(job -> job.row().isPresent() && !job.isExpired()).toList(),
                state.jobsOf(client).stream()
                        .filter(job -> job.isLiveBackup() && job.state().isComplete())
                        .filter(job ->
                                Source.allOf(job.job().pairs().getFirst().input())
                                        .contains(Source.parse(WalSource.baseOf(source))))
                        .findFirst()
                        .map(JobRecord::endedMicros)
                        .orElse(0L),
                state.jobsOf(client).stream()
                        .anyMatch(job -> job.isLiveBackup() && job.state() == JobState.OPEN));
    }

    static String sourceOf(JobRecord job) {
        return Source.place(job.job().pairs().getFirst().input());
    }

    Optional<JobRecord> open() {
        return jobs.stream().filter(job -> job.state() == JobState.OPEN).findFirst();
    }

    /** The newest job, if it has ended and left no backup. */
    Optional<JobRecord> cutOff() {
        return jobs.stream()
                .findFirst()
                .filter(job -> job.state() != JobState.OPEN)
                .filter(job ->
                        pieces.isEmpty() || pieces.getFirst().openedMicros() < job.openedMicros());
    }

    boolean isDue(Epoch epoch, Instant now) {
        if (jobs.isEmpty()) {
            return lastBackupMicros > 0 && !backupRuns; // it would fail for want of a base backup
        }
        JobRecord last = jobs.getFirst();
        if (open().isPresent() || backupRuns && pieces.isEmpty()) {
            return false;
        }
        // A base backup since then may be what the job has lacked.
        if (!last.epoch().equals(epoch)
                || lastBackupMicros > last.openedMicros() && last.state() == JobState.FAILED) {
            return true;
        }
        return now.toEpochMilli() - last.endedMicros() / 1000 >= pause(last).toMillis();
    }

    private Duration pause(JobRecord last) {
        long hourBefore = last.endedMicros() - TimeUnit.HOURS.toMicros(1);
        if (jobs.size() >= MOST_PER_HOUR
                && jobs.get(MOST_PER_HOUR - 1).openedMicros() > hourBefore) {
            return THROTTLED;
        }
        if (last.workMillis() >= FULL_LENGTH.toMillis()) {
            return Duration.ZERO;
        }
        if (last.state() == JobState.COMPLETE || last.state() == JobState.CANCELLED) {
            return AFTER_STOP;
        }
        long failures =
                jobs.stream().takeWhile(job -> job.state() == JobState.FAILED).limit(10).count();
        Duration pause = FIRST_RETRY.multipliedBy(1L << Math.max(0, failures - 1));
        return pause.compareTo(LONGEST_RETRY) < 0 ? pause : LONGEST_RETRY;
    }

    /** Why nothing is shipped while no job reports; empty where the next one is about to. */
    Optional<String> obstacle() {
        if (jobs.isEmpty()) {
            return lastBackupMicros > 0
                    ? Optional.empty()
                    : Optional.of("it waits for a base backup. Back up this client");
        }
        return jobs.stream()
                .filter(job -> job.state() != JobState.OPEN)
                .findFirst()
                .flatMap(job ->
                        switch (job.state()) {
                            case FAILED -> Optional.of(job.message());
                            case COMPLETE_WITH_WARNINGS ->
                                    Optional.of(
                                            "job "
                                                    + job.id()
                                                    + " has ended with a warning, as when the server stops");
                            default -> Optional.empty();
                        });
    }

    /** The newest moment that a catalogued backup restores. */
    Optional<Instant> coveredUntil(boolean atBothSites) {
        return pieces.stream()
                .filter(job -> !atBothSites || job.isProtected())
                .findFirst()
                .flatMap(JobRecord::row)
                .flatMap(row ->
                        WalSource.Coverage.parse(row.optional().getOrDefault(WalSource.COVERS, "")))
                .map(WalSource.Coverage::until);
    }
}
