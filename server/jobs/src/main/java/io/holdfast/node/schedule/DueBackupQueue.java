package io.holdfast.node.schedule;

import io.holdfast.node.jobs.JobSlots;
import io.holdfast.node.jobs.ScheduledJobIds;
import io.holdfast.node.jobs.StorageCapacity;
import io.holdfast.node.jobs.WaitReason;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Micros;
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
    private static final int MAX_UNRESPONSIVE_JOBS = 256;

    /**
     * Limits backups that have not read anything yet. Handshakes and first lookups cost most, and hundreds at once would time
     * out.
     */
    private static final int MAX_STARTING_JOBS = 32;

    /** For this long after a job opens, an agent that has not responded counts as active, and its backup as starting. */
    private static final Duration STARTUP_GRACE = Duration.ofSeconds(10);

    /** How long per day one client's backups may hold up others. A quarter of the backup window applies if that is shorter. */
    private static final Duration DAILY_TIME_SHARE = Duration.ofHours(1);

    private static final Logger LOG = LoggerFactory.getLogger(DueBackupQueue.class);

    /**
     * A backup that is due.
     *
     * @param due the time from which its job id is derived
     * @param notBefore its earliest start
     * @param windowStart the start of the window at whose end it is dropped; empty if it waits indefinitely
     */
    record DueBackup(UUID client, Instant due, String level, Instant notBefore, Optional<Instant> windowStart) {}

    private final Map<UUID, DueBackup> scheduledByClient = new HashMap<>();
    private final Map<UUID, DueBackup> immediateByClient = new HashMap<>();

    /** Per client, the start of the last window in which a backup was attempted, even if it was refused. */
    private final Map<UUID, Instant> lastAttemptedWindow = new HashMap<>();

    private final Map<String, Long> servedOrder = new HashMap<>();
    private long startCount;

    /** One reason per backup that could not start in the last round. May be read by any thread. */
    private volatile List<WaitReason> waitReasons = List.of();

    List<WaitReason> waitReasons() {
        return waitReasons;
    }

    void clear() {
        scheduledByClient.clear();
        immediateByClient.clear();
        lastAttemptedWindow.clear();
        waitReasons = List.of();
    }

    /** Queues a scheduled backup, replacing the client's earlier one, unless one was already attempted in this window. */
    void add(DueBackup dueBackup) {
        if (dueBackup.windowStart().isEmpty()
                || !dueBackup.windowStart().get().equals(lastAttemptedWindow.get(dueBackup.client()))) {
            scheduledByClient.put(dueBackup.client(), dueBackup);
        }
    }

    /** Replaces the backups that are due regardless of the window: to meet an RPO, or because a roaming client is connected. */
    void setImmediate(List<DueBackup> backups) {
        immediateByClient.clear();
        backups.forEach(dueBackup -> immediateByClient.put(dueBackup.client(), dueBackup));
    }

    /**
     * Removes and returns the backups to start now, in order.
     *
     * @param isAgentActive whether the agent of an open job has responded and is not done
     * @param isReading whether a job has begun to read its source
     * @param unreachableCatalogs their clients wait, because their backups could not be recorded
     */
    List<DueBackup> takeStartable(
            StateQueries queries,
            BackupStartTimes startTimes,
            Instant now,
            Predicate<UUID> isAgentActive,
            Predicate<UUID> isReading,
            Set<Endpoint> unreachableCatalogs,
            Function<Endpoint, StorageCapacity> capacities) {
        if (scheduledByClient.isEmpty() && immediateByClient.isEmpty()) {
            waitReasons = List.of();
            return List.of();
        }
        List<JobRecord> open = queries.state().openJobs().stream()
                .filter(JobRecord::isLiveBackup)
                .toList();
        // Successors of checkpointed jobs count too, because an agent can fake a checkpoint.
        List<JobRecord> scheduledJobs = open.stream()
                .filter(job -> ScheduledJobIds.isScheduledJob(job.id(), job.client())
                        || job.continues().isPresent())
                .toList();
        long graceStartMicros = Micros.of(now.minus(STARTUP_GRACE));
        List<JobRecord> activeJobs = scheduledJobs.stream()
                .filter(job -> job.openedMicros() > graceStartMicros || isAgentActive.test(job.id()))
                .toList();
        dropObsolete(queries, startTimes);
        Map<UUID, DueBackup> ready = new HashMap<>(immediateByClient);
        scheduledByClient.values().stream()
                .filter(dueBackup -> !dueBackup.notBefore().isAfter(now))
                .forEach(dueBackup -> ready.put(dueBackup.client(), dueBackup));
        scheduledJobs.forEach(job -> ready.remove(job.client()));
        Lanes lanes = new Lanes(queries);
        Map<Endpoint, Integer> free = new HashMap<>();
        Function<Client, Endpoint> storageOf = client -> {
            Endpoint storage = lanes.groupSettings(client).storage();
            free.computeIfAbsent(storage, _ -> capacities.apply(storage).maxScheduledBackups());
            return storage;
        };
        activeJobs.forEach(job -> queries.client(job.client())
                .map(storageOf)
                .ifPresent(storage -> free.merge(storage, -1, Integer::sum)));
        Map<Endpoint, WaitReason> full = new HashMap<>();
        List<WaitReason> reasons = new ArrayList<>();
        List<BackupAdmission.Backup> waiting = new ArrayList<>();
        for (Client client : ready.keySet().stream()
                .flatMap(id -> queries.client(id).stream())
                .toList()) {
            Endpoint storage = storageOf.apply(client);
            if (queries.state().pendingSwitchover().isPresent()) {
                reasons.add(WaitReason.SWITCHOVER);
            } else if (!unreachableCatalogs.isEmpty()
                    && queries.currentAddress(queries.catalog(client).address())
                            .filter(unreachableCatalogs::contains)
                            .isPresent()) {
                reasons.add(WaitReason.CATALOG);
            } else if (free.getOrDefault(storage, 0) <= 0) {
                reasons.add(full.computeIfAbsent(storage, WaitReason::storageStream));
            } else if (activeJobs.size() >= JobSlots.MAX_BACKUPS_PER_LEADER) {
                reasons.add(WaitReason.LEADER);
            } else if (scheduledJobs.size() - activeJobs.size() >= MAX_UNRESPONSIVE_JOBS) {
                reasons.add(WaitReason.SILENT_AGENTS);
            } else {
                waiting.add(lanes.of(client));
            }
        }
        if (waiting.isEmpty()) {
            waitReasons = reasons;
            return List.of();
        }
        List<BackupAdmission.Backup> running = open.stream()
                .map(JobRecord::client)
                .distinct() // a compromised client keeps many jobs open
                .flatMap(id -> queries.client(id).stream())
                .map(client ->
                        isOverdue(queries, client, now) ? lanes.of(client).asOverdue() : lanes.of(client))
                .toList();
        int starting = (int) scheduledJobs.stream()
                .filter(job -> job.openedMicros() > graceStartMicros && !isReading.test(job.id()))
                .count();
        int maxStarts = Math.min(MAX_STARTING_JOBS - starting, JobSlots.MAX_BACKUPS_PER_LEADER - activeJobs.size());
        Map<String, Integer> freeInLanes = new HashMap<>();
        free.forEach((storage, count) -> freeInLanes.put(Lanes.storageLane(storage), count));
        List<DueBackup> selected = new ArrayList<>();
        for (BackupAdmission.Backup backup :
                BackupAdmission.selectToStart(waiting, running, servedOrder, maxStarts, freeInLanes)) {
            DueBackup dueBackup = Objects.requireNonNull(ready.remove(backup.client()));
            free.merge(storageOf.apply(queries.client(dueBackup.client()).orElseThrow()), -1, Integer::sum);
            servedOrder.put(backup.owner(), ++startCount);
            immediateByClient.remove(dueBackup.client());
            scheduledByClient.remove(dueBackup.client(), dueBackup);
            dueBackup.windowStart().ifPresent(opened -> lastAttemptedWindow.put(dueBackup.client(), opened));
            selected.add(dueBackup);
        }
        for (BackupAdmission.Backup backup : waiting) {
            if (ready.containsKey(backup.client())) {
                Endpoint storage =
                        storageOf.apply(queries.client(backup.client()).orElseThrow());
                reasons.add(
                        free.getOrDefault(storage, 0) <= 0
                                ? full.computeIfAbsent(storage, WaitReason::storageStream)
                                : selected.size() < maxStarts ? WaitReason.SCHEDULE : WaitReason.NEXT_ROUND);
            }
        }
        waitReasons = reasons;
        return List.copyOf(selected);
    }

    /** Whether a client's backups have run for its {@link #DAILY_TIME_SHARE} within the last day. */
    private static boolean isOverdue(StateQueries queries, Client client, Instant now) {
        long until = Micros.of(now);
        long since = until - TimeUnit.DAYS.toMicros(1);
        long open = 0;
        for (JobRecord job : queries.state().jobsOf(client.id())) {
            if (job.isLiveBackup()) {
                long end = job.state() == JobState.OPEN ? until : job.endedMicros();
                open += Math.max(0, end - Math.max(since, job.openedMicros()));
            }
        }
        Duration share = JobScheduler.backupScheduleOf(queries, client)
                .flatMap(ScheduleResource::window)
                .map(window -> window.length().dividedBy(4))
                .filter(quarter -> quarter.compareTo(DAILY_TIME_SHARE) < 0)
                .orElse(DAILY_TIME_SHARE);
        return open >= Micros.of(share);
    }

    /** Drops queued backups whose window has closed, or whose client is no longer backed up. */
    private void dropObsolete(StateQueries queries, BackupStartTimes startTimes) {
        Site active = queries.activeSite();
        int before = scheduledByClient.size();
        scheduledByClient
                .values()
                .removeIf(dueBackup -> queries.client(dueBackup.client())
                        .filter(client -> queries.noBackupReason(client, active).isEmpty())
                        .filter(client -> dueBackup.windowStart().equals(startTimes.openWindowStart(client)))
                        .isEmpty());
        if (scheduledByClient.size() < before) {
            LOG.warn(
                    "{} scheduled backups were not started: their window has closed, or their plan has changed",
                    before - scheduledByClient.size());
        }
    }

    /** Computes a client's {@link BackupAdmission} lanes, caching the settings of each group. */
    private static final class Lanes {
        private record Shared(Endpoint storage, AtOnce limits) {}

        private final StateQueries queries;
        private final Map<String, Shared> settingsByGroup = new HashMap<>();

        Lanes(StateQueries queries) {
            this.queries = queries;
        }

        /** Failed backups count, or a client that fails every backup would always go first. */
        private long lastStartMicros(Client client) {
            return queries.state().jobsOf(client.id()).stream()
                    .filter(JobRecord::isLiveBackup)
                    .findFirst()
                    .map(JobRecord::openedMicros)
                    .or(() -> queries.state().lastGoodBackupMicros(client.id()))
                    .orElse(0L);
        }

        static String storageLane(Endpoint storage) {
            return "storage " + storage;
        }

        Shared groupSettings(Client client) {
            return settingsByGroup.computeIfAbsent(client.view().group(), _ -> {
                Endpoint storage = queries.device(client).storage();
                return new Shared(
                        queries.currentStorage(storage),
                        JobScheduler.backupScheduleOf(queries, client)
                                .map(ScheduleResource::atOnce)
                                .orElse(AtOnce.UNLIMITED));
            });
        }

        BackupAdmission.Backup of(Client client) {
            ClientResource view = client.view();
            Shared shared = groupSettings(client);
            Endpoint agent = queries.activeSite() == Site.DR ? view.drAddress().orElse(view.address()) : view.address();
            return new BackupAdmission.Backup(
                    client.id(),
                    view.critical(),
                    view.owner(),
                    lastStartMicros(client),
                    Map.of(
                            "group " + view.group(),
                            shared.limits().perGroup(),
                            storageLane(shared.storage()),
                            shared.limits().perStorage(),
                            "network " + BackupAdmission.network(agent.host()),
                            shared.limits().perNetwork()));
        }
    }
}
