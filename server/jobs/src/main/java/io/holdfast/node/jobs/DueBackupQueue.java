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
    /** Limits open backups whose agents do not respond. They occupy no slot, and fail within a minute. */
    private static final int MAX_SILENT = 256;

    /**
     * Limits backups that have not read anything yet. Handshakes and first lookups cost most, and hundreds at once would time
     * out.
     */
    private static final int MAX_STARTING = 32;

    /** For this long after a job opens, an agent that has not responded counts as active, and its backup as starting. */
    private static final Duration CALLED = Duration.ofSeconds(10);

    /** How long per day one client's backups may hold up others. A quarter of the backup window applies if that is shorter. */
    private static final Duration SHARE = Duration.ofHours(1);

    private static final Logger LOG = LoggerFactory.getLogger(DueBackupQueue.class);

    /**
     * A backup that is due.
     *
     * @param due the time from which its job id is derived
     * @param notBefore its earliest start
     * @param windowStart the start of the window at whose end it is dropped; empty if it waits indefinitely
     */
    record DueBackup(
            UUID client, Instant due, String level, Instant from, Optional<Instant> window) {}

    private final Map<UUID, DueBackup> scheduled = new HashMap<>();
    private final Map<UUID, DueBackup> forRpo = new HashMap<>();

    /** Per client, the start of the last window in which a backup was attempted, even if it was refused. */
    private final Map<UUID, Instant> tried = new HashMap<>();

    private final Map<String, Long> served = new HashMap<>();
    private long starts;

    /** One reason per backup that could not start in the last round. May be read by any thread. */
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

    /** Queues a scheduled backup, replacing the client's earlier one, unless one was already attempted in this window. */
    void add(DueBackup turn) {
        if (turn.window().isEmpty() || !turn.window().get().equals(tried.get(turn.client()))) {
            scheduled.put(turn.client(), turn);
        }
    }

    /** Replaces the backups that are due regardless of the window: to meet an RPO, or because a roaming client is connected. */
    void forRpo(List<DueBackup> turns) {
        forRpo.clear();
        turns.forEach(turn -> forRpo.put(turn.client(), turn));
    }

    /**
     * Removes and returns the backups to start now, in order.
     *
     * @param isAgentActive whether the agent of an open job has responded and is not done
     * @param isReading whether a job has begun to read its source
     * @param unreachableCatalogs their clients wait, because their backups could not be recorded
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
        // Successors of checkpointed jobs count too, because an agent can fake a checkpoint.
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
                        .distinct() // a compromised client keeps many jobs open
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

    /** Whether a client's backups have run for its {@link #DAILY_TIME_SHARE} within the last day. */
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

    /** Drops queued backups whose window has closed, or whose client is no longer backed up. */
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

    /** Computes a client's {@link BackupAdmission} lanes, caching the settings of each group. */
    private static final class Lanes {
        private record Shared(Endpoint storage, AtOnce most) {}

        private final StateQueries lookup;
        private final Map<String, Shared> groups = new HashMap<>();

        Lanes(StateQueries lookup) {
            this.lookup = lookup;
        }

        /** Failed backups count, or a client that fails every backup would always go first. */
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
