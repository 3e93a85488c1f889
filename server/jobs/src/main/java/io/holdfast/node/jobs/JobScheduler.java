package io.holdfast.node.jobs;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Requests;
import io.holdfast.node.jobs.DueBackupQueue.DueBackup;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Resource;
import io.holdfast.standard.ScheduleResource;
import io.holdfast.standard.Site;
import io.holdfast.standard.Uuid7;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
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

    private static final int SAMPLES = 3;

    /** Rounds run every second, so a longer gap means that starts were missed. Also the interval of the full scan. */
    private static final Duration PAUSE = Duration.ofSeconds(10);

    /** The growing spans in which a missed start is searched. */
    private static final List<Duration> BACK =
            List.of(
                    Duration.ofHours(1),
                    Duration.ofDays(1),
                    Duration.ofDays(8),
                    Duration.ofDays(32),
                    Duration.ofDays(367));

    private final Supplier<ClusterState> record;
    private final InstantSource clock;

    private Instant checked;
    private Instant nextLook = Instant.MIN;
    private @Nullable Epoch led;
    private Set<UUID> survivors = Set.of();
    private final DueBackupQueue waiting = new DueBackupQueue();
    private final Consumer<Requests.Backup> start;
    private final Consumer<Requests.Rehearsal> rehearse;
    private final Predicate<UUID> isAtWork;
    private final Predicate<UUID> isReading;
    private final Predicate<UUID> isConnected;
    private final Supplier<Set<Endpoint>> silentCatalogs;
    private final Function<Endpoint, StorageCapacity> capacities;

    /**
     * @param isAgentActive whether a job's agent has responded and is not done
     * @param isReading whether a job has begun to read its source
     * @param isConnected whether a roaming client can be reached
     */
    public JobScheduler(
            Supplier<ClusterState> record,
            InstantSource clock,
            Consumer<Requests.Backup> start,
            Consumer<Requests.Rehearsal> rehearse,
            Predicate<UUID> isAtWork,
            Predicate<UUID> isReading,
            Predicate<UUID> isConnected,
            Supplier<Set<Endpoint>> silentCatalogs,
            Function<Endpoint, StorageCapacity> capacities) {
        this.record = record;
        this.clock = clock;
        this.checked = clock.instant();
        this.start = start;
        this.rehearse = rehearse;
        this.isAtWork = isAtWork;
        this.isReading = isReading;
        this.isConnected = isConnected;
        this.silentCatalogs = silentCatalogs;
        this.capacities = capacities;
    }

    /** One reason for each due backup that has no job yet. Does not block. */
    public Stream<WaitReason> waits() {
        return waiting.waits().stream();
    }

    /** Queues the backups that became due since the last round, and starts as many as there are slots for. */
    public synchronized void round() {
        Instant now = clock.instant();
        Instant last = checked;
        Instant since = last.isBefore(now.minusSeconds(60)) ? now.minusSeconds(60) : last;
        checked = now;
        StateQueries lookup = StateQueries.in(record.get());
        for (VersionedResource resource : lookup.state().resources(Resource.Type.SCHEDULE)) {
            ScheduleResource schedule = ScheduleResource.of(resource.resource());
            if (schedule.isOfRehearsals()) {
                UUID id = resource.resource().id();
                due(schedule, since, now).ifPresent(at -> rehearse(lookup, id, at));
            }
        }
        BackupStartTimes turns = new BackupStartTimes(lookup, now);
        boolean paused =
                !lookup.state().epoch().equals(led)
                        || Duration.between(last, now).compareTo(PAUSE) > 0;
        led = lookup.state().epoch();
        if (paused) {
            waiting.clear();
            backed(lookup).forEach(client -> makeUp(lookup, turns, client));
        }
        // A survivor appears only some time after the failover, or after its own outage.
        Set<UUID> before = survivors;
        survivors = lookup.state().survivors();
        survivors.stream()
                .filter(id -> !paused && !before.contains(id))
                .flatMap(id -> lookup.client(id).stream())
                .filter(lookup::isSurvivor)
                .forEach(client -> makeUp(lookup, turns, client));
        // A schedule is read once for its group, not for each of its clients.
        Map<String, Optional<Instant>> starts = new HashMap<>();
        for (Client client : lookup.clients()) {
            starts.computeIfAbsent(client.view().group(), _ -> due(lookup, client, since, now))
                    .filter(due ->
                            isBacked(lookup, client) && due.isAfter(BackupStartTimes.added(client)))
                    .ifPresent(due -> queue(lookup, turns, client, due));
        }
        if (paused || !now.isBefore(nextLook) || now.isBefore(last)) {
            nextLook = now.plus(PAUSE);
            backed(lookup)
                    .forEach(client ->
                            turns.owed(client)
                                    .ifPresent(opened -> queue(lookup, turns, client, opened)));
            waiting.forRpo(outsideWindows(lookup, turns, now));
        }
        waiting.take(lookup, turns, now, isAtWork, isReading, silentCatalogs.get(), capacities)
                .forEach(turn -> fire(lookup, turn));
    }

    private static Stream<Client> backed(StateQueries lookup) {
        return lookup.clients().stream().filter(client -> isBacked(lookup, client));
    }

    /** Whether a client is backed up by the regular schedule. Roaming clients are not: they are due only while connected. */
    private static boolean isBacked(StateQueries lookup, Client client) {
        return lookup.unbacked(client, lookup.state().epoch().site()).isEmpty()
                && !roams(lookup, client);
    }

    /** At DR, a roaming client's stand-in is dialled like any other. */
    private static boolean roams(StateQueries lookup, Client client) {
        return client.view().roaming()
                && (client.view().isAtNeitherSite() || lookup.state().epoch().site() != Site.DR);
    }

    private List<DueBackup> outsideWindows(
            StateQueries lookup, BackupStartTimes turns, Instant now) {
        List<DueBackup> due = forRpo(lookup, now);
        Set<UUID> away = new HashSet<>();
        for (Client client : lookup.clients()) {
            if (roams(lookup, client) && !isConnected.test(client.id())) {
                away.add(client.id());
            } else if (roams(lookup, client) && !client.view().retired()) {
                RoamingBackups.due(lookup, turns, client, now).ifPresent(due::add);
            }
        }
        due.removeIf(turn -> away.contains(turn.client()));
        return due;
    }

    /** Queues a client's backup for one start of its schedule. */
    private void queue(StateQueries lookup, BackupStartTimes turns, Client client, Instant due) {
        ScheduleResource schedule = schedule(lookup, client).orElseThrow();
        Optional<Instant> window = schedule.window().map(_ -> due);
        if (turns.wasStarted(client, due) || !window.equals(turns.open(client))) {
            return;
        }
        Optional<JobRecord> before =
                lastScheduled(lookup, client).filter(job -> job.state() == JobState.OPEN);
        if (window.isEmpty() && before.isPresent()) {
            LOG.warn(
                    "Scheduled backup of {} is skipped: the previous one, job {}, is still running",
                    client.view().name(),
                    before.get().id());
            return;
        }
        waiting.add(
                new DueBackup(
                        client.id(),
                        due,
                        schedule.level(),
                        BackupStartTimes.turn(schedule, client.id(), client.view().critical(), due),
                        window));
    }

    /** Queues the newest missed start, or else the backup that a failover has lost. */
    private void makeUp(StateQueries lookup, BackupStartTimes turns, Client client) {
        Optional<JobRecord> last = lastScheduled(lookup, client);
        Optional<Instant> window = turns.open(client);
        boolean hasWindow = schedule(lookup, client).flatMap(ScheduleResource::window).isPresent();
        last.filter(job -> isLost(lookup.state(), job))
                .filter(job ->
                        !hasWindow
                                || window.filter(opened -> !dueOf(job).isBefore(opened))
                                        .isPresent())
                // One millisecond later gives a new job id, and the same one on every leader.
                .ifPresent(job ->
                        waiting.add(
                                new DueBackup(
                                        client.id(),
                                        dueOf(job).plusMillis(1),
                                        job.level(),
                                        Instant.EPOCH,
                                        window)));
        if (last.isPresent() || client.id().version() == 7) {
            Instant since =
                    last.map(JobScheduler::dueOf).orElseGet(() -> BackupStartTimes.added(client));
            turns.newest(client)
                    .filter(since::isBefore)
                    .ifPresent(due -> queue(lookup, turns, client, due));
        }
    }

    /** Whether an epoch change interrupted a backup or stranded it at the other site, and no good backup has followed. */
    static boolean isLost(ClusterState state, JobRecord job) {
        boolean interrupted =
                job.state() == JobState.CANCELLED
                        && state.epochs().stream()
                                .anyMatch(e -> e.timeMicros() == job.endedMicros());
        boolean stranded =
                job.isUnprotectedPiece()
                        && !job.recovered()
                        && job.epoch().site() != state.epoch().site();
        return (interrupted || stranded)
                && state.backedMicros(job.client()).orElse(0L) <= job.openedMicros();
    }

    private static Optional<JobRecord> lastScheduled(StateQueries lookup, Client client) {
        return lookup.state().jobsOf(client.id()).stream()
                .filter(job -> isOfSchedule(job.id(), client.id()))
                .findFirst();
    }

    private static Instant dueOf(JobRecord job) {
        return Instant.ofEpochMilli(Uuid7.epochMillis(job.id()));
    }

    /** Returns the backups that are needed now to meet an RPO. They ignore backup windows. */
    private static List<DueBackup> forRpo(StateQueries lookup, Instant now) {
        Map<UUID, RpoCompliance> points =
                RpoCompliance.all(lookup, ChronoUnit.MICROS.between(Instant.EPOCH, now));
        List<DueBackup> turns = new ArrayList<>();
        for (Client client : lookup.clients()) {
            RpoCompliance point = points.get(client.id());
            if (point != null && !point.busy()) {
                Instant due = Instant.EPOCH.plus(point.dueMicros(), ChronoUnit.MICROS);
                // Prefer a scheduled backup that is due soon: it may be a full one, and also meets
                // the RPO.
                Instant soon = now.plus(point.takes().multipliedBy(5).dividedBy(4)).plusSeconds(60);
                if (!due.isAfter(now) && due(lookup, client, now, soon).isEmpty()) {
                    turns.add(
                            new DueBackup(client.id(), due, "incremental", due, Optional.empty()));
                }
            }
        }
        return turns;
    }

    /** Returns a schedule's last start in {@code (since, now]}. */
    public static Optional<Instant> newest(ScheduleResource schedule, Instant since, Instant now) {
        for (Duration back : BACK) {
            Instant from = now.minus(back).isAfter(since) ? now.minus(back) : since;
            Optional<Instant> newest = Optional.empty();
            for (Optional<Instant> next = due(schedule, from, now);
                    next.isPresent();
                    next = due(schedule, next.get(), now)) {
                newest = next;
            }
            if (newest.isPresent()) {
                return newest;
            }
        }
        return Optional.empty();
    }

    private static Optional<Instant> due(
            StateQueries lookup, Client client, Instant since, Instant now) {
        return schedule(lookup, client).flatMap(s -> due(s, since, now));
    }

    /** Returns a schedule's first start in {@code (since, now]}. */
    public static Optional<Instant> due(ScheduleResource schedule, Instant since, Instant now) {
        return Optional.ofNullable(
                        schedule.cron().next(ZonedDateTime.ofInstant(since, schedule.zone())))
                .map(ZonedDateTime::toInstant)
                .filter(next -> !next.isAfter(now));
    }

    /** Uses a separate thread, because a rehearsal takes minutes. */
    private void rehearse(StateQueries lookup, UUID schedule, Instant due) {
        UUID id =
                Uuid7.of(
                        due.toEpochMilli(),
                        schedule.getMostSignificantBits(),
                        schedule.getLeastSignificantBits());
        if (lookup.state().resource(id).isPresent()) {
            return;
        }
        Thread.ofVirtual()
                .name("rehearsal-" + id)
                .start(() -> {
                    try {
                        rehearse.accept(new Requests.Rehearsal(SAMPLES, id));
                    } catch (ApiException e) {
                        LOG.warn("Scheduled rehearsal {} failed: {}", id, e.getMessage());
                    }
                });
    }

    public static Optional<ScheduleResource> schedule(StateQueries lookup, Client client) {
        try {
            return lookup.schedule(client).filter(s -> !s.isOfRehearsals());
        } catch (ApiException e) {
            return Optional.empty();
        }
    }

    /** Derives a scheduled backup's job id, which is the same on every leader. */
    public static UUID jobId(UUID client, long dueMillis) {
        return Uuid7.of(
                dueMillis, client.getMostSignificantBits(), client.getLeastSignificantBits());
    }

    static boolean isOfSchedule(UUID job, UUID client) {
        return job.version() == 7 && job.equals(jobId(client, Uuid7.epochMillis(job)));
    }

    private void fire(StateQueries lookup, DueBackup turn) {
        UUID job = jobId(turn.client(), turn.due().toEpochMilli());
        if (lookup.state().job(job).isPresent()) {
            return;
        }
        try {
            start.accept(new Requests.Backup(turn.client().toString(), null, turn.level(), job));
        } catch (ApiException e) {
            if (e.kind() == ApiException.Kind.UNAVAILABLE
                    || e.kind() == ApiException.Kind.UNKNOWN) {
                led = null; // as after an election, the next round finds the clients without a job
            }
            LOG.warn(
                    "Scheduled backup of {} was not started: {}",
                    lookup.client(turn.client()).orElseThrow().view().name(),
                    e.getMessage());
        }
    }
}
