package io.holdfast.node.schedule;

import io.holdfast.node.jobs.ScheduledJobIds;
import io.holdfast.node.jobs.StorageCapacity;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.standard.Micros;
import io.holdfast.standard.ScheduleResource;
import io.holdfast.standard.Uuid7;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Computes when each client's backup is due, for one cluster state and one moment. Pure; not thread-safe.
 *
 * <p>A critical client is due when the backup window opens. Any other client is due at a fixed offset in the first three
 * quarters of the window, derived from its id, so adding clients does not move it. The last quarter is left for backups delayed
 * by limits.
 */
public final class BackupStartTimes {
    private final StateQueries queries;
    private final Instant now;
    private final Map<String, Optional<Plan>> plansByGroup = new HashMap<>();
    private final Map<List<?>, Optional<Instant>> latestStartCache = new HashMap<>();

    /** The cluster state has all jobs from this id on. Empty if it has dropped none. */
    private final Optional<UUID> oldestRetainedJob;

    private @Nullable Long lastActiveMicros;

    /** A group's schedule, the start of its currently open window, and its next start. */
    private record Plan(ScheduleResource schedule, Optional<Instant> windowStart, Instant nextStart) {}

    public BackupStartTimes(StateQueries queries, Instant now) {
        this.queries = queries;
        this.now = now;
        this.oldestRetainedJob = queries.state().jobHistoryStart().map(JobRecord::id);
    }

    private Optional<Plan> plan(Client client) {
        return plansByGroup.computeIfAbsent(
                client.view().group(),
                _ -> JobScheduler.backupScheduleOf(queries, client).map(this::planOf));
    }

    private Plan planOf(ScheduleResource schedule) {
        return new Plan(
                schedule,
                schedule.window()
                        .flatMap(_ -> latestStart(schedule, now))
                        .filter(opened -> now.isBefore(windowEnd(schedule, opened))),
                schedule.cron().next(now.atZone(schedule.zone())).toInstant());
    }

    private Optional<Instant> latestStart(ScheduleResource schedule, Instant until) {
        return latestStartCache.computeIfAbsent(
                List.of(schedule.name(), until), _ -> JobScheduler.latestStart(schedule, Instant.EPOCH, until));
    }

    Optional<Instant> latestStart(Client client) {
        return plan(client).flatMap(plan -> latestStart(plan.schedule(), now));
    }

    Optional<Instant> openWindowStart(Client client) {
        return plan(client).flatMap(Plan::windowStart);
    }

    /** Returns the start of the open window, if the client's backup has not been started in it yet. */
    Optional<Instant> pendingWindowStart(Client client) {
        return openWindowStart(client).filter(opened -> opened.isAfter(addedAt(client)) && !wasStarted(client, opened));
    }

    /** Returns when a client was added, taken from the timestamp in its id. */
    static Instant addedAt(Client client) {
        return Micros.toInstant(addedMicros(client.id()));
    }

    /** Returns when a resource was added, according to its id; 0 if the id has no time. */
    public static long addedMicros(UUID id) {
        return id.version() == 7 ? Uuid7.epochMillis(id) * 1000 : 0;
    }

    /** Whether a job was opened for a scheduled start. If that job may have been dropped, a good backup since the start counts. */
    boolean wasStarted(Client client, Instant start) {
        UUID job = ScheduledJobIds.jobId(client.id(), start.toEpochMilli());
        return queries.state().job(job).isPresent()
                || (oldestRetainedJob.filter(first -> job.compareTo(first) < 0).isPresent()
                        && queries.state().lastGoodBackupMicros(client.id()).orElse(0L) >= Micros.of(start));
    }

    /** Returns the earliest time at which a client's backup may begin for one start of its schedule. */
    static Instant dueTime(ScheduleResource schedule, UUID client, boolean critical, Instant start) {
        if (schedule.window().isEmpty() || critical) {
            return start;
        }
        long spread =
                Math.max(1, Duration.between(start, windowEnd(schedule, start)).toSeconds() * 3 / 4);
        long hash = StateQueries.idOf(client.toString()).getLeastSignificantBits();
        return start.plusSeconds(Math.floorMod(hash, spread));
    }

    private static Instant windowEnd(ScheduleResource schedule, Instant opened) {
        return schedule.window()
                .orElseThrow()
                .end(opened.atZone(schedule.zone()))
                .toInstant();
    }

    /** The earliest moment of a client's next scheduled backup. */
    public Optional<Instant> nextDueTime(Client client) {
        return plan(client)
                .map(plan -> dueTime(
                        plan.schedule(),
                        client.id(),
                        client.view().critical() || client.view().roaming(),
                        pendingWindowStart(client).orElse(plan.nextStart())))
                .map(turn -> turn.isBefore(now) ? now : turn);
    }

    /** Returns the latest start, at least {@code grace} ago, for which a client should have a backup and is no longer queued. */
    public Optional<Instant> latestExpectedStart(Client client, Duration grace) {
        return plan(client)
                .flatMap(plan -> latestStart(plan.schedule(), now.minus(grace))
                        .flatMap(start -> isStillQueued(client, plan, start, grace)
                                ? latestStart(plan.schedule(), start.minusMillis(1))
                                : Optional.of(start)));
    }

    private boolean isStillQueued(Client client, Plan plan, Instant start, Duration grace) {
        boolean mayWait = plan.schedule().window().isPresent()
                ? plan.windowStart().equals(Optional.of(start))
                : lastActiveMicros() > Micros.of(now.minus(grace))
                        && queries.state().jobsOf(client.id()).stream()
                                .limit(1)
                                .noneMatch(job -> job.state() == JobState.OPEN);
        return mayWait && !wasStarted(client, start);
    }

    /** Returns when the last scheduled backup ended, or {@code Long.MAX_VALUE} while one is running. */
    private long lastActiveMicros() {
        if (lastActiveMicros == null) {
            lastActiveMicros = queries.state().jobs().stream()
                    .filter(job -> ScheduledJobIds.isScheduledJob(job.id(), job.client()))
                    .mapToLong(job -> job.state() == JobState.OPEN ? Long.MAX_VALUE : job.endedMicros())
                    .reduce(0, Math::max);
        }
        return lastActiveMicros;
    }

    /**
     * Returns the deadline for beginning the backups of a start: when its window closes, or the next start replaces it in the
     * queue.
     */
    public static Instant startDeadline(StateQueries queries, ScheduleResource schedule, Instant start) {
        if (schedule.window().isPresent()) {
            return windowEnd(schedule, start);
        }
        return schedule.holdsBack() || queries.clients().size() > StorageCapacity.UNKNOWN.maxScheduledBackups()
                ? schedule.cron().next(start.atZone(schedule.zone())).toInstant()
                : start;
    }
}
