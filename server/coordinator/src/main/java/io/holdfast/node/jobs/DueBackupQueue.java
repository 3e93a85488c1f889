package io.holdfast.node.jobs;

import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.ScheduleResource;
import io.holdfast.standard.ScheduleResource.AtOnce;
import io.holdfast.standard.Site;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The queue of due backups that have not started. It is kept in the leader's memory rather than as open jobs: a new leader rebuilds
 * it from the cluster state, and a failover has fewer jobs to abort. Not thread-safe.
 */
final class DueBackupQueue {
    /** Open backups whose agents do not answer. They take no place, and fail within a minute. */
    private static final int MAX_SILENT = 256;

    /** Backups that have not read anything yet. Handshakes and first lookups cost most, and hundreds at once would time out. */
    private static final int MAX_STARTING = 32;

    /** For so long an agent that has not answered yet is taken to be there, and a backup to be starting. */
    private static final Duration CALLED = Duration.ofSeconds(10);

    /** A client's backups hold up others for so long within a day, or for a quarter of a window that is shorter than four times that. */
    private static final Duration SHARE = Duration.ofHours(1);

    private static final Logger LOG = LoggerFactory.getLogger(DueBackupQueue.class);

    /**
     * A backup that is due.
     *
     * @param due the moment that its job's id is made of
     * @param from it does not begin before
     * @param window the opening of the window with whose end it is given up; empty when it waits for ever
     */
    record DueBackup(
            UUID client, Instant due, String level, Instant from, Optional<Instant> window) {}

    private final Map<UUID, DueBackup> scheduled = new HashMap<>();
    private final Map<UUID, DueBackup> forRpo = new HashMap<>();

    /** The window in which each client was started last, also where that was refused. */
    private final Map<UUID, Instant> tried = new HashMap<>();

    private final Map<String, Long> served = new HashMap<>();
    private long starts;

    /** One reason for each that could not begin in the last round. May be read by any thread. */
    private volatile List<WaitReason> waits = List.of();

    List<WaitReason> waits() {
        return waits;
    }

    void clear() {
        scheduled.clear();
        forRpo.clear();
        tried.clear();
        waits = List.of();
    }

    /** Takes the place of the client's turn of an earlier start. */
    void add(DueBackup turn) {
        if (turn.window().isEmpty() || !turn.window().get().equals(tried.get(turn.client()))) {
            scheduled.put(turn.client(), turn);
        }
    }

    /** All that are due now whatever the window: for an RPO, or because a roaming client is connected. */
    void forRpo(List<DueBackup> turns) {
        forRpo.clear();
        turns.forEach(turn -> forRpo.put(turn.client(), turn));
    }

    /**
     * Takes out those that begin now, in their order.
     *
     * @param isAtWork whether the agent of an open job has answered, and is not done
     * @param isReading whether it has begun to read its source
     * @param silent catalogs whose clients wait: their backups could not be listed
     */
    List<DueBackup> take(
            StateQueries lookup,
            BackupStartTimes turns,
            Instant now,
            Predicate<UUID> isAtWork,
            Predicate<UUID> isReading,
            Set<Endpoint> silent,
            Function<Endpoint, StorageCapacity> capacities) {
        if (scheduled.isEmpty() && forRpo.isEmpty()) {
            waits = List.of();
            return List.of();
        }
        List<JobRecord> open =
                lookup.state().openJobs().stream().filter(JobRecord::isLiveBackup).toList();
        // What goes on with a stopped one counts, too: an agent can feign the move that stops it.
        List<JobRecord> own =
                open.stream()
                        .filter(job ->
                                JobScheduler.isOfSchedule(job.id(), job.client())
                                        || job.continues().isPresent())
                        .toList();
        long young = now.minus(CALLED).toEpochMilli() * 1000;
        List<JobRecord> atWork =
                own.stream()
                        .filter(job -> job.openedMicros() > young || isAtWork.test(job.id()))
                        .toList();
        giveUp(lookup, turns);
        Map<UUID, DueBackup> ready = new HashMap<>(forRpo);
        scheduled.values().stream()
                .filter(turn -> !turn.from().isAfter(now))
                .forEach(turn -> ready.put(turn.client(), turn));
        own.forEach(job -> ready.remove(job.client()));
        Lanes lanes = new Lanes(lookup);
        Map<Endpoint, Integer> free = new HashMap<>();
        Function<Client, Endpoint> storageOf =
                client -> {
                    Endpoint storage = lanes.shared(client).storage();
                    free.computeIfAbsent(storage, _ -> capacities.apply(storage).scheduled());
                    return storage;
                };
        atWork.forEach(job ->
                lookup.client(job.client())
                        .map(storageOf)
                        .ifPresent(storage -> free.merge(storage, -1, Integer::sum)));
        Map<Endpoint, WaitReason> full = new HashMap<>();
        List<WaitReason> reasons = new ArrayList<>();
        List<BackupAdmission.Backup> waiting = new ArrayList<>();
        for (Client client :
                ready.keySet().stream().flatMap(id -> lookup.client(id).stream()).toList()) {
            Endpoint storage = storageOf.apply(client);
            if (lookup.state().draining().isPresent()) {
                reasons.add(WaitReason.SWITCHOVER);
            } else if (!silent.isEmpty()
                    && lookup.now(lookup.catalog(client).address())
                            .filter(silent::contains)
                            .isPresent()) {
                reasons.add(WaitReason.CATALOG);
            } else if (free.getOrDefault(storage, 0) <= 0) {
                reasons.add(full.computeIfAbsent(storage, WaitReason::stream));
            } else if (atWork.size() >= JobSlots.OF_LEADER) {
                reasons.add(WaitReason.LEADER);
            } else if (own.size() - atWork.size() >= MAX_SILENT) {
                reasons.add(WaitReason.SILENT_AGENTS);
            } else {
                waiting.add(lanes.of(client));
            }
        }
        if (waiting.isEmpty()) {
            waits = reasons;
            return List.of();
        }
        List<BackupAdmission.Backup> running =
                open.stream()
                        .map(JobRecord::client)
                        .distinct() // a stolen one keeps open as many as it can
                        .flatMap(id -> lookup.client(id).stream())
                        .map(client ->
                                isOverdue(lookup, client, now)
                                        ? lanes.of(client).asOverdue()
                                        : lanes.of(client))
                        .toList();
        int starting =
                (int)
                        own.stream()
                                .filter(job ->
                                        job.openedMicros() > young && !isReading.test(job.id()))
                                .count();
        int places = Math.min(MAX_STARTING - starting, JobSlots.OF_LEADER - atWork.size());
        Map<String, Integer> freeInLanes = new HashMap<>();
        free.forEach((storage, count) -> freeInLanes.put(Lanes.ofStorage(storage), count));
        List<DueBackup> begin = new ArrayList<>();
        for (BackupAdmission.Backup backup :
                BackupAdmission.next(waiting, running, served, places, freeInLanes)) {
            DueBackup turn = Objects.requireNonNull(ready.remove(backup.client()));
            free.merge(
                    storageOf.apply(lookup.client(turn.client()).orElseThrow()), -1, Integer::sum);
            served.put(backup.owner(), ++starts);
            forRpo.remove(turn.client());
            scheduled.remove(turn.client(), turn);
            turn.window().ifPresent(opened -> tried.put(turn.client(), opened));
            begin.add(turn);
        }
        for (BackupAdmission.Backup backup : waiting) {
            if (ready.containsKey(backup.client())) {
                Endpoint storage = storageOf.apply(lookup.client(backup.client()).orElseThrow());
                reasons.add(
                        free.getOrDefault(storage, 0) <= 0
                                ? full.computeIfAbsent(storage, WaitReason::stream)
                                : begin.size() < places
                                        ? WaitReason.SCHEDULE
                                        : WaitReason.NEXT_ROUND);
            }
        }
        waits = reasons;
        return begin;
    }

    /** Whether the backups of a client have been open for its {@link #SHARE} of the last day. */
    private static boolean isOverdue(StateQueries lookup, Client client, Instant now) {
        long until = now.toEpochMilli() * 1000;
        long since = until - TimeUnit.DAYS.toMicros(1);
        long open = 0;
        for (JobRecord job : lookup.state().jobsOf(client.id())) {
            if (job.isLiveBackup()) {
                long end = job.state() == JobState.OPEN ? until : job.endedMicros();
                open += Math.max(0, end - Math.max(since, job.openedMicros()));
            }
        }
        Duration share =
                JobScheduler.schedule(lookup, client)
                        .flatMap(ScheduleResource::window)
                        .map(window -> window.length().dividedBy(4))
                        .filter(quarter -> quarter.compareTo(SHARE) < 0)
                        .orElse(SHARE);
        return open >= share.toMillis() * 1000;
    }

    /** Lets go of those whose window has closed, and of clients that are backed up no more. */
    private void giveUp(StateQueries lookup, BackupStartTimes turns) {
        Site active = lookup.state().epoch().site();
        int before = scheduled.size();
        scheduled
                .values()
                .removeIf(turn ->
                        lookup.client(turn.client())
                                .filter(client -> lookup.unbacked(client, active).isEmpty())
                                .filter(client -> turn.window().equals(turns.open(client)))
                                .isEmpty());
        if (scheduled.size() < before) {
            LOG.warn(
                    "{} scheduled backups were not started: their window has closed, or their plan has changed",
                    before - scheduled.size());
        }
    }

    /** The lanes of clients; those of a group are read once. */
    private static final class Lanes {
        private record Shared(Endpoint storage, AtOnce most) {}

        private final StateQueries lookup;
        private final Map<String, Shared> groups = new HashMap<>();

        Lanes(StateQueries lookup) {
            this.lookup = lookup;
        }

        /** Not the last good one: who lets each backup fail would always be the first. */
        private long lastTurn(Client client) {
            return lookup.state().jobsOf(client.id()).stream()
                    .filter(JobRecord::isLiveBackup)
                    .findFirst()
                    .map(JobRecord::openedMicros)
                    .or(() -> lookup.state().backedMicros(client.id()))
                    .orElse(0L);
        }

        static String ofStorage(Endpoint storage) {
            return "storage " + storage;
        }

        Shared shared(Client client) {
            return groups.computeIfAbsent(
                    client.view().group(),
                    _ -> {
                        Endpoint storage = lookup.device(client).storage();
                        return new Shared(
                                lookup.now(storage).orElse(storage),
                                JobScheduler.schedule(lookup, client)
                                        .map(ScheduleResource::atOnce)
                                        .orElse(AtOnce.UNLIMITED));
                    });
        }

        BackupAdmission.Backup of(Client client) {
            ClientResource view = client.view();
            Shared shared = shared(client);
            Endpoint agent =
                    lookup.state().epoch().site() == Site.DR
                            ? view.drAddress().orElse(view.address())
                            : view.address();
            return new BackupAdmission.Backup(
                    client.id(),
                    view.critical(),
                    view.owner(),
                    lastTurn(client),
                    Map.of(
                            "group " + view.group(),
                            shared.most().perGroup(),
                            ofStorage(shared.storage()),
                            shared.most().perStorage(),
                            "network " + BackupAdmission.network(agent.host()),
                            shared.most().perNetwork()));
        }
    }
}
