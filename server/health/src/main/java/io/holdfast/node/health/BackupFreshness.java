package io.holdfast.node.health;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.ClientView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.StatusView.Need;
import io.holdfast.node.health.HealthChecks.Fact;
import io.holdfast.node.health.HealthChecks.Run;
import io.holdfast.node.init.AgentPublicKey;
import io.holdfast.node.jobs.ClientUploadQuota;
import io.holdfast.node.jobs.JobMachine;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.jobs.ScheduledJobIds;
import io.holdfast.node.schedule.BackupStartTimes;
import io.holdfast.node.schedule.JobScheduler;
import io.holdfast.node.schedule.RpoCompliance;
import io.holdfast.node.schedule.RtoCompliance;
import io.holdfast.node.state.BackupFactsReader;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.ReplicationStatus;
import io.holdfast.replication.state.ReplicationWaitRules;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.standard.TimeSpan;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Computes the age of each client's newest good backup, and the outcomes of its scheduled and newest backups. Pure. Scans the
 * newest jobs of every client.
 */
public final class BackupFreshness {
    private BackupFreshness() {}

    /** Returns the backup problems of all clients that are not retired. */
    public static List<Fact> facts(StateQueries queries, Instant now) {
        ClusterState state = queries.state();
        Map<UUID, Long> open = new HashMap<>();
        for (JobRecord job : state.openJobs()) {
            if (job.isLiveBackup()) {
                open.merge(job.client(), job.openedMicros(), Math::max);
            }
        }
        Set<UUID> revoked = revokedClients(state);
        List<Fact> facts = new ArrayList<>();
        BackupStartTimes startTimes = new BackupStartTimes(queries, now);
        for (Client client : queries.clients()) {
            if (client.view().retired()) {
                continue;
            }
            Site active = state.epoch().site();
            boolean suspended = queries.suspensionReason(client, active).isPresent();
            Optional<Instant> started = startTimes
                    .latestExpectedStart(client, HealthChecks.BACKUP_START_GRACE)
                    .filter(due -> Micros.of(due) >= scheduledSinceMicros(queries, client));
            long goodMicros = newestGoodMicros(state, client.id(), now).orElse(0L);
            JobRecord last = newestFinishedBackup(state, client, now).orElse(null);
            if (client.view().roaming()) {
                long since = Math.max(goodMicros, BackupStartTimes.addedMicros(client.id()));
                if (Micros.of(now) - since > Micros.of(client.view().awayLimit())) {
                    facts.add(ClientHealthChecks.roamingTooLong(
                            client.view(), goodMicros, revoked.contains(client.id())));
                }
                started = Optional.empty();
            }
            if (suspended && started.filter(due -> Micros.of(due) > goodMicros).isPresent()) {
                facts.add(new Fact.Suspended(client.name(), goodMicros, active));
            } else if (started.filter(due -> Micros.of(due) > goodMicros).isPresent()) {
                facts.add(scheduledBackupFact(state, client, goodMicros, started.get(), open));
            } else if (last != null && !last.isGoodBackup() && last.openedMicros() > goodMicros) {
                facts.add(new Fact.NotGood(client.name(), goodMicros, last.openedMicros(), toRun(last)));
            } else if (last != null && unreadableCount(last) > 0) {
                facts.add(ClientHealthChecks.unreadableFiles(
                        client.name(),
                        unreadableCount(last),
                        last.openedMicros(),
                        last.id().toString()));
            } else if (last != null
                    && last.state() == JobState.COMPLETE_WITH_WARNINGS
                    && last.totals().files() == 0) {
                facts.add(
                        ClientHealthChecks.emptyBackup(client.name(), last.id().toString()));
            }
            if (last != null
                    && last.row()
                            .filter(r -> r.optional().containsKey(JobRecord.AFTER_FAILED_KEY))
                            .isPresent()) {
                facts.add(ClientHealthChecks.postHookFailed(
                        client.name(), last.id().toString()));
            }
        }
        for (Client client : queries.clients()) {
            state.lastGoodBackupMicros(client.id())
                    .filter(at -> Moment.isToCome(at, Micros.of(now)))
                    .ifPresent(at -> facts.add(ClientHealthChecks.futureBackup(client.name(), at)));
        }
        Map<UUID, RpoCompliance> rpoByClient = RpoCompliance.byClient(queries, Micros.of(now));
        for (Client client : queries.clients()) {
            RpoCompliance rpo = rpoByClient.get(client.id());
            // An outage of the other site is reported once, not for each client.
            boolean away = state.replicationStatus().mode() != ReplicationStatus.Mode.SYNC;
            if (rpo != null
                    && !client.view().roaming()
                    && ((away ? rpo.isLate(Micros.of(now)) : rpo.isMissed(Micros.of(now))) || rpo.isTooSlow())) {
                facts.add(new Fact.Rpo(
                        client.name(),
                        client.view().group(),
                        rpo.target(),
                        Micros.of(now) - rpo.lastGreenMicros(),
                        rpo.backupDuration(),
                        rpo.isTooSlow()));
            }
        }
        Map<UUID, RtoCompliance> rtoByClient = RtoCompliance.byClient(queries);
        for (Client client : queries.clients()) {
            RtoCompliance rto = rtoByClient.get(client.id());
            if (rto != null && rto.isMissed()) {
                RtoCompliance.Measured measured = rto.measured().orElseThrow();
                facts.add(ClientHealthChecks.rtoMissed(
                        client.name(), client.view().group(), rto.target(), measured.duration(), measured.atMicros()));
            }
        }
        Map<UUID, Long> stranded = strandedMicrosByClient(state);
        for (Client client : queries.clients()) {
            Long began = stranded.get(client.id());
            if (began != null) {
                facts.add(ClientHealthChecks.strandedBackup(client.name(), began));
            }
        }
        return facts;
    }

    /** The backups that a lost site had acknowledged, and that are not known to be at this one. */
    private static List<JobRecord> strandedJobs(ClusterState state) {
        return state.lossLedger().stream()
                .flatMap(entry -> state.job(entry.job()).stream())
                .filter(job -> job.isGoodBackup() && job.isUnprotectedPiece() && !job.recovered())
                .filter(job -> job.epoch().site() != state.epoch().site())
                .toList();
    }

    /** Returns, for each client whose newest good backup is stranded at the lost site, when that backup began. */
    private static Map<UUID, Long> strandedMicrosByClient(ClusterState state) {
        return strandedJobs(state).stream()
                .filter(job -> state.lastGoodBackupMicros(job.client()).equals(Optional.of(job.openedMicros())))
                .collect(Collectors.toMap(JobRecord::client, JobRecord::openedMicros, Math::max));
    }

    /** For each client, when the newest good backup began that the active site is known to have. */
    public static Function<UUID, Optional<Long>> newestRestorableMicros(ClusterState state, Instant now) {
        Set<UUID> clients = strandedMicrosByClient(state).keySet();
        return client -> {
            Optional<Long> newest = clients.contains(client)
                    ? state.jobsOf(client).stream()
                            .filter(job -> job.isGoodBackup() && job.isProtected())
                            .map(JobRecord::openedMicros)
                            .findFirst()
                    : newestGoodMicros(state, client, now);
            return newest.flatMap(began -> newestConfirmedMicros(state, client, began));
        };
    }

    /** Returns the start of the newest confirmed good backup at or before {@code beganMicros}. */
    private static Optional<Long> newestConfirmedMicros(ClusterState state, UUID client, long beganMicros) {
        Optional<Long> newest = Optional.of(beganMicros);
        for (JobRecord job : state.jobsOf(client)) {
            if (job.isGoodBackup() && job.openedMicros() <= beganMicros) {
                if (!BackupFactsReader.isUnconfirmed(state, job)) {
                    return newest.or(() -> Optional.of(job.openedMicros()));
                }
                newest = Optional.empty();
            }
        }
        return newest;
    }

    /** Returns when a client's newest good backup began, ignoring backups dated in the future. */
    private static Optional<Long> newestGoodMicros(ClusterState state, UUID client, Instant now) {
        Optional<Long> newest = state.lastGoodBackupMicros(client);
        return newest.filter(at -> Moment.isToCome(at, Micros.of(now))).isEmpty()
                ? newest
                : state.jobsOf(client).stream()
                        .filter(JobRecord::isGoodBackup)
                        .map(JobRecord::openedMicros)
                        .filter(at -> !Moment.isToCome(at, Micros.of(now)))
                        .findFirst();
    }

    /** Returns the newest completed or failed backup of all of a client's sources. */
    private static Optional<JobRecord> newestFinishedBackup(ClusterState state, Client client, Instant now) {
        for (JobRecord job : state.jobsOf(client.id())) {
            if (job.isLiveBackup()
                    && !Moment.isToCome(job.openedMicros(), Micros.of(now))
                    && (job.state().isComplete() || job.state() == JobState.FAILED)
                    && !(JobMachine.isOnOtherMachine(job)
                            && MachineHealthChecks.unconfirmedSources(state, client)
                                    .isEmpty())
                    && JobPlanner.coversAllSources(job.input(), client.view())) {
                return Optional.of(job);
            }
        }
        return Optional.empty();
    }

    /** Returns an entry for each client whose newest backup had warnings, which need not require attention. */
    public static List<Need> backupWarnings(StateQueries queries, Instant now) {
        return queries.clients().stream()
                .filter(client -> !client.view().retired())
                .flatMap(client -> newestFinishedBackup(queries.state(), client, now)
                        .filter(job -> job.state() == JobState.COMPLETE_WITH_WARNINGS)
                        .map(job -> ClientHealthChecks.backupWithWarnings(client.name(), toRun(job)))
                        .stream())
                .toList();
    }

    private static long unreadableCount(JobRecord job) {
        return job.row()
                .map(row -> row.optional().get(JobRecord.LEFT_OUT_KEY))
                .map(Long::parseLong)
                .orElse(0L);
    }

    private static Run toRun(JobRecord job) {
        return new Run(job.id().toString(), job.state().name(), job.reason(), job.message());
    }

    private static Fact scheduledBackupFact(
            ClusterState state, Client client, long goodMicros, Instant due, Map<UUID, Long> open) {
        return new Fact.Backup(
                client.name(),
                goodMicros,
                Micros.of(due),
                state.job(ScheduledJobIds.jobId(client.id(), due.toEpochMilli()))
                        .map(BackupFreshness::toRun),
                Optional.ofNullable(open.get(client.id())));
    }

    /** Returns, by name, the seconds since each client's newest good backup began, or since it was added. Omits retired clients. */
    public static Map<String, Double> backupAgeSeconds(StateQueries queries, Instant now) {
        Map<String, Double> ages = new TreeMap<>();
        Function<UUID, Optional<Long>> restorable = newestRestorableMicros(queries.state(), now);
        for (Client client : queries.clients()) {
            if (!client.view().retired()) {
                long since = restorable.apply(client.id()).orElseGet(() -> BackupStartTimes.addedMicros(client.id()));
                ages.put(client.name(), Math.max(0, (Micros.of(now) - since) / 1e6));
            }
        }
        return ages;
    }

    /** Returns the names of the clients that the active site backs up by schedule. */
    public static Set<String> scheduledClientNames(StateQueries queries) {
        return queries.clients().stream()
                .filter(c -> queries.noBackupReason(c, queries.activeSite()).isEmpty()
                        && JobScheduler.backupScheduleOf(queries, c).isPresent())
                .map(c -> c.name())
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** When each client was backed up last, and will be next; by name. */
    public static List<ClientView> clients(StateQueries queries, Instant now) {
        Map<UUID, RpoCompliance> rpoByClient = RpoCompliance.byClient(queries, Micros.of(now));
        Map<UUID, RtoCompliance> rtoByClient = RtoCompliance.byClient(queries);
        Function<UUID, Optional<Long>> restorable = newestRestorableMicros(queries.state(), now);
        BackupStartTimes startTimes = new BackupStartTimes(queries, now);
        Set<UUID> revoked = revokedClients(queries.state());
        return queries.clients().stream()
                .map(c -> client(
                        queries,
                        c,
                        startTimes.nextDueTime(c).map(Micros::of),
                        restorable.apply(c.id()),
                        Optional.ofNullable(rpoByClient.get(c.id())),
                        Optional.ofNullable(rtoByClient.get(c.id())),
                        revoked.contains(c.id()),
                        now))
                .toList();
    }

    /** Returns the revoked clients that have not enrolled a new agent. */
    private static Set<UUID> revokedClients(ClusterState state) {
        Set<UUID> revoked = new HashSet<>();
        new ReplicationWaitRules(state).revokedUntil().forEach((id, second) -> {
            Instant until = Instant.ofEpochSecond(second);
            try {
                state.resource(id)
                        .filter(client -> AgentPublicKey.areAllRevoked(client.resource(), until))
                        .ifPresent(_ -> revoked.add(id));
            } catch (FormatException e) {
                revoked.add(id); // no agent can authenticate with a malformed key
            }
        });
        return revoked;
    }

    private static ClientView.Rpo rpo(RpoCompliance rpo, Instant now) {
        double takes = rpo.backupDuration().toMillis() / 1e3;
        return new ClientView.Rpo(
                TimeSpan.of(rpo.target()),
                (Micros.of(now) - rpo.lastGreenMicros()) / 1e6,
                !rpo.isMissed(Micros.of(now)),
                takes,
                rpo.isTooSlow() ? "its backups take longer than that" : null);
    }

    private static ClientView.Rto rto(RtoCompliance rto) {
        Optional<RtoCompliance.Measured> measured = rto.measured();
        return new ClientView.Rto(
                TimeSpan.of(rto.target()),
                measured.map(m -> m.duration().toMillis() / 1e3).orElse(null),
                measured.map(m -> Moment.of(m.atMicros())).orElse(null),
                measured.map(_ -> !rto.isMissed()).orElse(null));
    }

    private static ClientView client(
            StateQueries queries,
            Client client,
            Optional<Long> nextStart,
            Optional<Long> lastMicros,
            Optional<RpoCompliance> rpo,
            Optional<RtoCompliance> rto,
            boolean revoked,
            Instant now) {
        Optional<String> unbacked = queries.noBackupReason(client, queries.activeSite());
        Optional<Moment> next = nextStart
                .filter(_ -> unbacked.isEmpty())
                .map(at -> rpo.map(p -> Math.min(at, Math.max(Micros.of(now), p.dueMicros())))
                        .orElse(at))
                .map(Moment::of);
        String idle = unbacked.orElse("its group has no backup schedule");
        return new ClientView(
                client.id(),
                client.name(),
                lastMicros.map(Moment::of).orElse(null),
                next.orElse(null),
                next.isPresent() ? null : idle,
                rpo.map(p -> rpo(p, now)).orElse(null),
                rto.map(BackupFreshness::rto).orElse(null),
                quota(queries, client, now).orElse(null),
                ClientView.Facts.of(client.view(), revoked),
                null,
                null,
                null);
    }

    private static Optional<ClientView.Quota> quota(StateQueries queries, Client client, Instant now) {
        try {
            return ClientUploadQuota.of(queries, client, Micros.of(now))
                    .map(q -> new ClientView.Quota(q.limit(), q.sent(), Moment.of(q.sinceMicros())));
        } catch (ApiException e) {
            return Optional.empty(); // its group or policy is gone, which is reported elsewhere
        }
    }

    /** Since when a client has had its present schedule, in epoch microseconds. No earlier start of that schedule was due. */
    public static long scheduledSinceMicros(StateQueries queries, Client client) {
        ClusterState state = queries.state();
        return Stream.of(
                        state.resource(client.id()),
                        state.resource(Resource.Type.GROUP, client.view().group()),
                        state.resource(
                                Resource.Type.SCHEDULE, queries.group(client).schedule()))
                .flatMap(Optional::stream)
                .mapToLong(r -> state.rescheduledMicros(r.resource().id()))
                .reduce(BackupStartTimes.addedMicros(client.id()), Math::max);
    }
}
