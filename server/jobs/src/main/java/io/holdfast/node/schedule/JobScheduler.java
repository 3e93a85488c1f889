package io.holdfast.node.schedule;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Requests;
import io.holdfast.node.jobs.ScheduledJobIds;
import io.holdfast.node.jobs.StorageCapacity;
import io.holdfast.node.jobs.WaitReason;
import io.holdfast.node.schedule.DueBackupQueue.DueBackup;
import io.holdfast.node.state.ApiErrors;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Resource;
import io.holdfast.standard.ScheduleResource;
import io.holdfast.standard.Site;
import io.holdfast.standard.Uuid7;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts the backups and rehearsals that the schedules in the resource DB ask for. Runs on the active leader. A firing's job id follows from its
 * client and its time, so a firing that two leaders see starts one job; likewise a rehearsal's report. While a client's last scheduled backup is
 * open, no other one is started for it. A client whose policy has an RPO is also backed up whenever that needs it ({@link RpoCompliance}). Backups
 * missed without a leader, or aborted by a failover, are made up with one backup per client; missed rehearsals are not.
 *
 * <p>Whatever is due first waits for its moment in the window ({@link BackupStartTimes}) and for a free slot ({@link DueBackupQueue},
 * {@link BackupAdmission}).
 */
public final class JobScheduler {
    private static final Logger LOG = LoggerFactory.getLogger(JobScheduler.class);

    private static final int REHEARSAL_SAMPLES = 3;

    /** Rounds run every second, so a longer gap means that starts were missed. Also the interval of the full scan. */
    private static final Duration MAX_ROUND_GAP = Duration.ofSeconds(10);

    /** The growing spans in which a missed start is searched. */
    private static final List<Duration> LOOKBACK_SPANS = List.of(
            Duration.ofHours(1), Duration.ofDays(1), Duration.ofDays(8), Duration.ofDays(32), Duration.ofDays(367));

    private final Supplier<ClusterState> clusterState;
    private final InstantSource clock;

    private Instant lastRoundTime;
    private Instant nextFullScan = Instant.MIN;
    private @Nullable Epoch lastEpoch;
    private Set<UUID> survivors = Set.of();
    private final DueBackupQueue dueQueue = new DueBackupQueue();
    private final Consumer<Requests.Backup> backupStarter;
    private final Consumer<Requests.Rehearsal> rehearsalRunner;
    private final Predicate<UUID> isAgentActive;
    private final Predicate<UUID> isReading;
    private final Predicate<UUID> isConnected;
    private final Supplier<Set<Endpoint>> unreachableCatalogs;
    private final Function<Endpoint, StorageCapacity> capacities;

    /**
     * @param isAgentActive whether a job's agent has responded and is not done
     * @param isReading whether a job has begun to read its source
     * @param isConnected whether a roaming client can be reached
     */
    public JobScheduler(
            Supplier<ClusterState> clusterState,
            InstantSource clock,
            Consumer<Requests.Backup> backupStarter,
            Consumer<Requests.Rehearsal> rehearsalRunner,
            Predicate<UUID> isAgentActive,
            Predicate<UUID> isReading,
            Predicate<UUID> isConnected,
            Supplier<Set<Endpoint>> unreachableCatalogs,
            Function<Endpoint, StorageCapacity> capacities) {
        this.clusterState = clusterState;
        this.clock = clock;
        this.lastRoundTime = clock.instant();
        this.backupStarter = backupStarter;
        this.rehearsalRunner = rehearsalRunner;
        this.isAgentActive = isAgentActive;
        this.isReading = isReading;
        this.isConnected = isConnected;
        this.unreachableCatalogs = unreachableCatalogs;
        this.capacities = capacities;
    }

    /** One reason for each due backup that has no job yet. Does not block. */
    public Stream<WaitReason> waitReasons() {
        return dueQueue.waitReasons().stream();
    }

    /** Queues the backups that became due since the last round, and starts as many as there are slots for. */
    public synchronized void runOnce() {
        Instant now = clock.instant();
        Instant last = lastRoundTime;
        Instant since = last.isBefore(now.minusSeconds(60)) ? now.minusSeconds(60) : last;
        lastRoundTime = now;
        StateQueries queries = StateQueries.of(clusterState.get());
        for (VersionedResource resource : queries.state().resources(Resource.Type.SCHEDULE)) {
            ScheduleResource schedule = ScheduleResource.of(resource.resource());
            if (schedule.isOfRehearsals() && !queries.state().hasOneSite()) {
                UUID id = resource.resource().id();
                firstStart(schedule, since, now).ifPresent(at -> startRehearsal(queries, id, at));
            }
        }
        BackupStartTimes startTimes = new BackupStartTimes(queries, now);
        boolean paused = !queries.state().epoch().equals(lastEpoch)
                || Duration.between(last, now).compareTo(MAX_ROUND_GAP) > 0;
        lastEpoch = queries.state().epoch();
        if (paused) {
            dueQueue.clear();
            scheduledClients(queries).forEach(client -> enqueueMissed(queries, startTimes, client));
        }
        // A survivor appears only some time after the failover, or after its own outage.
        Set<UUID> before = survivors;
        survivors = queries.state().survivors();
        survivors.stream()
                .filter(id -> !paused && !before.contains(id))
                .flatMap(id -> queries.client(id).stream())
                .filter(queries::isSurvivor)
                .forEach(client -> enqueueMissed(queries, startTimes, client));
        // A schedule is read once for its group, not for each of its clients.
        Map<String, Optional<Instant>> starts = new HashMap<>();
        for (Client client : queries.clients()) {
            starts.computeIfAbsent(client.view().group(), _ -> firstStart(queries, client, since, now))
                    .filter(due -> isScheduled(queries, client) && due.isAfter(BackupStartTimes.addedAt(client)))
                    .ifPresent(due -> enqueue(queries, startTimes, client, due));
        }
        if (paused || !now.isBefore(nextFullScan) || now.isBefore(last)) {
            nextFullScan = now.plus(MAX_ROUND_GAP);
            scheduledClients(queries)
                    .forEach(client -> startTimes
                            .pendingWindowStart(client)
                            .ifPresent(opened -> enqueue(queries, startTimes, client, opened)));
            dueQueue.setImmediate(immediateBackups(queries, startTimes, now));
        }
        dueQueue.takeStartable(
                        queries, startTimes, now, isAgentActive, isReading, unreachableCatalogs.get(), capacities)
                .forEach(dueBackup -> startBackup(queries, dueBackup));
    }

    private static Stream<Client> scheduledClients(StateQueries queries) {
        return queries.clients().stream().filter(client -> isScheduled(queries, client));
    }

    /** Whether a client is backed up by the regular schedule. Roaming clients are not: they are due only while connected. */
    private static boolean isScheduled(StateQueries queries, Client client) {
        return queries.noBackupReason(client, queries.activeSite()).isEmpty() && !isRoaming(queries, client);
    }

    /** At DR, a roaming client's stand-in is dialled like any other. */
    private static boolean isRoaming(StateQueries queries, Client client) {
        return client.view().roaming() && (client.view().isAtNeitherSite() || queries.activeSite() != Site.DR);
    }

    private List<DueBackup> immediateBackups(StateQueries queries, BackupStartTimes startTimes, Instant now) {
        List<DueBackup> due = dueForRpo(queries, now);
        Set<UUID> away = new HashSet<>();
        for (Client client : queries.clients()) {
            if (isRoaming(queries, client) && !isConnected.test(client.id())) {
                away.add(client.id());
            } else if (isRoaming(queries, client) && !client.view().retired()) {
                RoamingBackups.dueBackup(queries, startTimes, client, now).ifPresent(due::add);
            }
        }
        due.removeIf(dueBackup -> away.contains(dueBackup.client()));
        return due;
    }

    /** Queues a client's backup for one start of its schedule. */
    private void enqueue(StateQueries queries, BackupStartTimes startTimes, Client client, Instant due) {
        ScheduleResource schedule = backupScheduleOf(queries, client).orElseThrow();
        Optional<Instant> window = schedule.window().map(_ -> due);
        if (startTimes.wasStarted(client, due) || !window.equals(startTimes.openWindowStart(client))) {
            return;
        }
        Optional<JobRecord> before = lastScheduledBackup(queries, client).filter(job -> job.state() == JobState.OPEN);
        if (window.isEmpty() && before.isPresent()) {
            LOG.warn(
                    "Scheduled backup of {} is skipped: the previous one, job {}, is still running",
                    client.name(),
                    before.get().id());
            return;
        }
        dueQueue.add(new DueBackup(
                client.id(),
                due,
                schedule.level(),
                BackupStartTimes.dueTime(schedule, client.id(), client.view().critical(), due),
                window));
    }

    /** Queues the newest missed start, or else the backup that a failover has lost. */
    private void enqueueMissed(StateQueries queries, BackupStartTimes startTimes, Client client) {
        Optional<JobRecord> last = lastScheduledBackup(queries, client);
        Optional<Instant> window = startTimes.openWindowStart(client);
        boolean hasWindow = backupScheduleOf(queries, client)
                .flatMap(ScheduleResource::window)
                .isPresent();
        last.filter(job -> isLost(queries.state(), job))
                .filter(job -> !hasWindow
                        || window.filter(opened -> !dueTimeOf(job).isBefore(opened))
                                .isPresent())
                // One millisecond later gives a new job id, and the same one on every leader.
                .ifPresent(job -> dueQueue.add(
                        new DueBackup(client.id(), dueTimeOf(job).plusMillis(1), job.level(), Instant.EPOCH, window)));
        if (last.isPresent() || client.id().version() == 7) {
            Instant since = last.map(JobScheduler::dueTimeOf).orElseGet(() -> BackupStartTimes.addedAt(client));
            startTimes
                    .latestStart(client)
                    .filter(since::isBefore)
                    .ifPresent(due -> enqueue(queries, startTimes, client, due));
        }
    }

    /** Whether an epoch change interrupted a backup or stranded it at the other site, and no good backup has followed. */
    static boolean isLost(ClusterState state, JobRecord job) {
        boolean interrupted = job.state() == JobState.CANCELLED
                && state.epochs().stream().anyMatch(e -> e.timeMicros() == job.endedMicros());
        boolean stranded = job.isUnprotectedPiece()
                && !job.recovered()
                && job.epoch().site() != state.epoch().site();
        return (interrupted || stranded)
                && state.lastGoodBackupMicros(job.client()).orElse(0L) <= job.openedMicros();
    }

    private static Optional<JobRecord> lastScheduledBackup(StateQueries queries, Client client) {
        return queries.state().jobsOf(client.id()).stream()
                .filter(job -> ScheduledJobIds.isScheduledJob(job.id(), client.id()))
                .findFirst();
    }

    private static Instant dueTimeOf(JobRecord job) {
        return Instant.ofEpochMilli(Uuid7.epochMillis(job.id()));
    }

    /** Returns the backups that are needed now to meet an RPO. They ignore backup windows. */
    private static List<DueBackup> dueForRpo(StateQueries queries, Instant now) {
        Map<UUID, RpoCompliance> complianceByClient = RpoCompliance.byClient(queries, Micros.of(now));
        List<DueBackup> backups = new ArrayList<>();
        for (Client client : queries.clients()) {
            RpoCompliance compliance = complianceByClient.get(client.id());
            if (compliance != null && !compliance.running()) {
                Instant due = Micros.toInstant(compliance.dueMicros());
                // Prefer a scheduled backup that is due soon: it may be a full one, and also meets
                // the RPO.
                Instant soon = now.plus(
                                compliance.backupDuration().multipliedBy(5).dividedBy(4))
                        .plusSeconds(60);
                if (!due.isAfter(now) && firstStart(queries, client, now, soon).isEmpty()) {
                    backups.add(new DueBackup(client.id(), due, "incremental", due, Optional.empty()));
                }
            }
        }
        return backups;
    }

    /** Returns a schedule's last start in {@code (since, now]}. */
    public static Optional<Instant> latestStart(ScheduleResource schedule, Instant since, Instant now) {
        for (Duration back : LOOKBACK_SPANS) {
            Instant from = now.minus(back).isAfter(since) ? now.minus(back) : since;
            Optional<Instant> newest = Optional.empty();
            for (Optional<Instant> next = firstStart(schedule, from, now);
                    next.isPresent();
                    next = firstStart(schedule, next.get(), now)) {
                newest = next;
            }
            if (newest.isPresent()) {
                return newest;
            }
        }
        return Optional.empty();
    }

    private static Optional<Instant> firstStart(StateQueries queries, Client client, Instant since, Instant now) {
        return backupScheduleOf(queries, client).flatMap(s -> firstStart(s, since, now));
    }

    /** Returns a schedule's first start in {@code (since, now]}. */
    public static Optional<Instant> firstStart(ScheduleResource schedule, Instant since, Instant now) {
        return Optional.ofNullable(schedule.cron().next(ZonedDateTime.ofInstant(since, schedule.zone())))
                .map(ZonedDateTime::toInstant)
                .filter(next -> !next.isAfter(now));
    }

    /** Uses a separate thread, because a rehearsal takes minutes. */
    private void startRehearsal(StateQueries queries, UUID schedule, Instant due) {
        UUID id = Uuid7.of(due.toEpochMilli(), schedule.getMostSignificantBits(), schedule.getLeastSignificantBits());
        if (queries.state().resource(id).isPresent()) {
            return;
        }
        Thread.ofVirtual().name("rehearsal-" + id).start(() -> {
            try {
                rehearsalRunner.accept(new Requests.Rehearsal(REHEARSAL_SAMPLES, id));
            } catch (ApiException e) {
                LOG.warn("Scheduled rehearsal {} failed: {}", id, e.getMessage());
            }
        });
    }

    public static Optional<ScheduleResource> backupScheduleOf(StateQueries queries, Client client) {
        try {
            return queries.schedule(client).filter(s -> !s.isOfRehearsals());
        } catch (ApiException e) {
            return Optional.empty();
        }
    }

    private void startBackup(StateQueries queries, DueBackup dueBackup) {
        UUID job = ScheduledJobIds.jobId(dueBackup.client(), dueBackup.due().toEpochMilli());
        if (queries.state().job(job).isPresent()) {
            return;
        }
        try {
            backupStarter.accept(new Requests.Backup(dueBackup.client().toString(), null, dueBackup.level(), job));
        } catch (ApiException e) {
            if (ApiErrors.isRetryable(e)) {
                lastEpoch = null; // as after an election, the next round finds the clients without a
                // job
            }
            LOG.warn(
                    "Scheduled backup of {} was not started: {}",
                    queries.client(dueBackup.client()).orElseThrow().name(),
                    e.getMessage());
        }
    }
}
