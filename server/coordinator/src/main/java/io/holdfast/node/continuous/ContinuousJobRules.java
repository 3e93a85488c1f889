package io.holdfast.node.continuous;

import io.holdfast.node.jobs.ClusterHistory;
import io.holdfast.node.jobs.ContinuousPlanner;
import io.holdfast.node.jobs.JobMachine;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.DivergenceReport;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.EndReason;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Micros;
import io.holdfast.standard.RestoreSpec;
import io.holdfast.standard.Site;
import io.holdfast.standard.Source;
import io.holdfast.standard.WalSource;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The continuous jobs of one source, and the rules for when the next one starts. All lists are newest first. Pure.
 *
 * @param jobs the continuous jobs, excluding adopted checkpoints
 * @param pieces those that produced a backup, including adopted checkpoints
 * @param bases the scheduled backups of the source, its <em>base backups</em>, whatever their outcome
 * @param source for example {@code pgbase://main} or {@code /srv/www}
 */
record ContinuousJobRules(List<JobRecord> jobs, List<JobRecord> pieces, List<JobRecord> bases, String source) {
    /** While nothing follows a base backup, the delay before the next one quadruples each time, up to {@link #MAX_BASE_DELAY}. */
    private static final Duration INITIAL_BASE_DELAY = Duration.ofSeconds(15);

    private static final Duration MAX_BASE_DELAY = Duration.ofDays(1);

    private static final int MAX_BASES_PER_HOUR = 12;
    private static final Duration MAX_BASE_TIME_PER_HOUR = Duration.ofMinutes(10);
    private static final Duration INITIAL_RETRY_DELAY = Duration.ofSeconds(5);
    private static final Duration MAX_RETRY_DELAY = Duration.ofMinutes(1);

    /** At this rate the next job waits {@link #THROTTLE_DELAY}, because the cluster state keeps a limited number of jobs. */
    private static final int MAX_JOBS_PER_HOUR = 30;

    private static final Duration THROTTLE_DELAY = Duration.ofMinutes(5);

    /**
     * Delay after a job that was stopped early. The user may need a moment with no job running, for example to rename the
     * client.
     */
    private static final Duration RESTART_DELAY = Duration.ofSeconds(30);

    private static final Duration FULL_JOB_DURATION = Duration.ofMinutes(55);

    static ContinuousJobRules of(ClusterState state, UUID client, String source) {
        List<JobRecord> all = state.jobsOf(client).stream()
                .filter(job -> ClusterHistory.follows(job, source))
                .toList();
        return new ContinuousJobRules(
                all.stream().filter(job -> !job.recovered()).toList(),
                all.stream()
                        .filter(job -> job.row().isPresent() && !job.isExpired())
                        .toList(),
                state.jobsOf(client).stream()
                        .filter(JobRecord::isLiveBackup)
                        .filter(job -> Stream.concat(
                                        Source.several(job.input()).stream(),
                                        Stream.of(Source.place(job.input()))
                                                .filter(_ -> Source.several(job.input())
                                                        .isEmpty()))
                                .anyMatch(part -> ClientResource.isIn(source, part)))
                        .toList(),
                source);
    }

    /** Leaves out the jobs that began before a time. */
    ContinuousJobRules since(long micros) {
        return filter(job -> job.openedMicros() >= micros);
    }

    private ContinuousJobRules filter(Predicate<JobRecord> isKept) {
        return new ContinuousJobRules(
                jobs.stream().filter(isKept).toList(),
                pieces.stream().filter(isKept).toList(),
                bases.stream().filter(isKept).toList(),
                source);
    }

    /** Restricts the jobs to one of the client's machines, since each has its own history. */
    ContinuousJobRules forMachine(Site machine, ClientResource client) {
        return filter(job -> JobMachine.siteOf(job, client) == machine);
    }

    /** Restricts the jobs to the machine that is in service. */
    ContinuousJobRules inService(ClusterState state, Client client) {
        return forMachine(MachinesInService.of(state, client.id()).machineAt(source, Long.MAX_VALUE), client.view());
    }

    /** Returns the start times, by id, of the client's backup jobs that a returned site did not complete. */
    static Map<UUID, Long> unfinishedAt(DivergenceReport report, ClusterState state, UUID client) {
        Map<UUID, Long> unfinished = new HashMap<>();
        report.jobs().stream()
                .filter(job -> job.client().equals(client) && job.isBackup())
                .forEach(job -> unfinished.put(job.job(), job.openedMicros()));
        // The report omits a job that was open at the failover and is still open at that site.
        Set<String> sources = new HashSet<>();
        for (JobRecord job : state.jobsOf(client)) {
            if (job.isContinuous()
                    && !job.recovered()
                    && job.epoch().equals(report.epoch())
                    && sources.add(ClusterHistory.sourceOf(job) + " " + JobMachine.isOnOtherMachine(job))
                    && job.row().isEmpty()) {
                unfinished.put(job.id(), job.openedMicros());
            }
        }
        report.jobs().stream().filter(job -> job.state().isComplete()).forEach(job -> unfinished.remove(job.job()));
        return unfinished;
    }

    private Optional<JobRecord> lastBase() {
        return bases.stream().filter(this::hasBase).findFirst();
    }

    /** Checks the job's row, because a job with several sources completes even if this source failed. */
    private boolean hasBase(JobRecord job) {
        return job.row().filter(row -> ContinuousPlanner.isBaseOf(row, source)).isPresent();
    }

    /** The newest attempt at a base backup, if it has ended without one. */
    Optional<JobRecord> failedBase() {
        return bases.stream().findFirst().filter(job -> job.state() != JobState.OPEN && !hasBase(job));
    }

    /** Whether a base backup completed too late for the most recently ended job. */
    boolean hasNewBase() {
        return jobs.stream()
                .filter(job -> job.state() != JobState.OPEN)
                .limit(1)
                .anyMatch(job ->
                        lastBase().filter(base -> isTooLateFor(job, base)).isPresent());
    }

    /** Whether no job can begin, for want of any base backup. */
    boolean lacksFirstBase() {
        return jobs.isEmpty() && lastBase().isEmpty();
    }

    boolean isBaseRunning() {
        return bases.stream().anyMatch(job -> job.state() == JobState.OPEN);
    }

    /**
     * Whether the active site's machine was backed up since it took over. Until then it may have old data, and gets no
     * automatic base backup.
     */
    boolean isActiveMachineBackedUp(ClientResource client, Epoch epoch) {
        return client.drAddress().isEmpty()
                || Stream.concat(bases.stream().filter(this::hasBase), pieces.stream())
                        .filter(job -> !JobMachine.isOnOtherMachine(job))
                        .findFirst()
                        .filter(job -> job.epoch().site() == epoch.site())
                        .isPresent();
    }

    /** Whether to start a base backup, given that the newest job could not go on without one. */
    boolean isBaseDue(Instant now) {
        if (openJob().isPresent() || isBaseRunning() || hasNewBase()) {
            return false;
        }
        if (bases.isEmpty()) {
            return true;
        }
        long shipped = pieces.isEmpty() ? 0 : pieces.getFirst().endedMicros();
        long fruitless = bases.stream()
                .takeWhile(job -> job.openedMicros() > shipped)
                .limit(10)
                .count();
        long pauseMillis = fruitless < (failedBase().isPresent() ? 1 : 2)
                ? 0
                : Math.min(INITIAL_BASE_DELAY.toMillis() << 2 * (fruitless - 1), MAX_BASE_DELAY.toMillis());
        return now.toEpochMilli() - bases.getFirst().endedMicros() / 1000 >= pauseMillis
                && (WalSource.isBase(source) || hasFewBases(now));
    }

    /** An application may break its binary log every minute, and must not get a dump each time. */
    private boolean hasFewBases(Instant now) {
        long hourBefore = Micros.of(now.minus(Duration.ofHours(1)));
        List<JobRecord> recent =
                bases.stream().filter(job -> job.endedMicros() > hourBefore).toList();
        return recent.stream()
                                .filter(job -> Source.place(job.input()).equals(source))
                                .count()
                        < MAX_BASES_PER_HOUR
                && (recent.size() < 2
                        || recent.stream().mapToLong(JobRecord::workMillis).sum() < MAX_BASE_TIME_PER_HOUR.toMillis());
    }

    Optional<JobRecord> openJob() {
        return jobs.stream().filter(job -> job.state() == JobState.OPEN).findFirst();
    }

    /** The newest job, if it has ended and left no backup. */
    Optional<JobRecord> interruptedJob() {
        return jobs.stream()
                .findFirst()
                .filter(job -> job.state() != JobState.OPEN)
                .filter(job -> pieces.isEmpty() || pieces.getFirst().openedMicros() < job.openedMicros());
    }

    /** The job whose checkpoints are later than every listed backup. */
    Optional<JobRecord> unlistedJob() {
        return openJob().or(this::interruptedJob);
    }

    boolean isDue(Epoch epoch, Instant now) {
        if (jobs.isEmpty()) {
            return lastBase().isPresent() && !isBaseRunning(); // a job builds on a base backup
        }
        JobRecord last = jobs.getFirst();
        if (openJob().isPresent() || isBaseRunning() && pieces.isEmpty()) {
            return false;
        }
        // A new base backup may have fixed the last job's failure.
        if (!last.epoch().equals(epoch) || hasNewBase()) {
            return true;
        }
        return now.toEpochMilli() - last.endedMicros() / 1000
                >= delayAfter(last).toMillis();
    }

    /** Whether the newest job was ended for a restore, which needs no pause. */
    boolean wasEndedForRestore(ClusterState state, Instant now) {
        return mayRollOver(now)
                && jobs.stream()
                        .limit(1)
                        .filter(job -> job.state().isComplete())
                        .anyMatch(job -> state.jobsOf(job.client()).stream()
                                .takeWhile(other -> other.openedMicros() > job.openedMicros())
                                .anyMatch(other -> other.isRestore()
                                        && other.openedMicros() >= job.endedMicros()
                                        && !RestoreSpec.of(other.job()).has(RestoreSpec.Flag.WARM)));
    }

    /** Whether so few jobs have begun in the last hour that another brings no {@link #THROTTLE_DELAY} near. */
    boolean mayRollOver(Instant now) {
        long hourBefore = Micros.of(now.minus(Duration.ofHours(1)));
        return jobs.stream().takeWhile(job -> job.openedMicros() > hourBefore).count() < MAX_JOBS_PER_HOUR / 2;
    }

    /** Whether a base backup ended too late to help a job: after its start if it has failed, else after its end. */
    private static boolean isTooLateFor(JobRecord job, JobRecord base) {
        return base.endedMicros() > (job.state() == JobState.FAILED ? job.openedMicros() : job.endedMicros());
    }

    private Duration delayAfter(JobRecord last) {
        long hourBefore = last.endedMicros() - TimeUnit.HOURS.toMicros(1);
        // Earlier failures must not hold up a server that works again.
        if (jobs.stream()
                        .takeWhile(job -> job.openedMicros() > hourBefore)
                        .filter(job -> last.state() != JobState.COMPLETE || job.state() == JobState.COMPLETE)
                        .count()
                >= MAX_JOBS_PER_HOUR) {
            return THROTTLE_DELAY;
        }
        if (last.workMillis() >= FULL_JOB_DURATION.toMillis()) {
            return Duration.ZERO;
        }
        if (last.state() == JobState.COMPLETE || last.state() == JobState.CANCELLED) {
            return RESTART_DELAY;
        }
        long failures = jobs.stream()
                .takeWhile(job -> job.state() == JobState.FAILED)
                .limit(10)
                .count();
        Duration pause = INITIAL_RETRY_DELAY.multipliedBy(1L << Math.max(0, failures - 1));
        return pause.compareTo(MAX_RETRY_DELAY) < 0 ? pause : MAX_RETRY_DELAY;
    }

    /** Returns why nothing is stored while no job reports progress, or empty if the next job is about to. */
    Optional<String> blockingReason() {
        if (jobs.isEmpty()) {
            return lastBase().isPresent()
                    ? Optional.empty()
                    : Optional.of("it waits for a %s. Back up this client"
                            .formatted(WalSource.isBase(source) ? "base backup" : "backup"));
        }
        return jobs.stream()
                .filter(job -> job.state() != JobState.OPEN)
                .findFirst()
                .flatMap(job -> switch (job.state()) {
                    case FAILED ->
                        Optional.of(
                                job.reason() == EndReason.AGENT_STOPPED
                                        ? "its agent was stopped. It goes on by itself when that runs again"
                                        : job.message());
                    case COMPLETE_WITH_WARNINGS ->
                        Optional.of("job %s has ended with a warning, as when the server stops".formatted(job.id()))
                                .filter(_ -> !Continuous.hasStates(source));
                    default -> Optional.empty();
                });
    }

    /** Leaves out the backups that a passive site lacks. It has those that were recovered from its own time as the active one. */
    ContinuousJobRules alsoAt(Site passive) {
        return filter(
                job -> job.isProtected() || (job.recovered() && job.epoch().site() == passive));
    }

    /** The newest moment that a catalogued backup restores. */
    Optional<Instant> coveredUntil() {
        return pieces.stream()
                .map(job -> job.row().orElseThrow())
                .max(Comparator.comparingLong(CatalogRecord::backupTimeMicros).thenComparing(Continuous.BY_EXTENT))
                .map(row -> Continuous.coveredUntil(row.optional()));
    }
}
