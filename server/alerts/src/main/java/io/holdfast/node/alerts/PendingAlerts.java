package io.holdfast.node.alerts;

import io.holdfast.node.api.StatusView.Need;
import io.holdfast.node.health.BackupFreshness;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.Timing;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.EpochRecord;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.ReplicationStatus;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.AlertResource;
import io.holdfast.standard.AlertTimes;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Site;
import java.time.Duration;
import java.time.Instant;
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

/** Decides from one health snapshot which problems a node must report, through which alerts, and which are resolved. */
final class PendingAlerts {

    /** The time a new leader needs to query all nodes, stores and catalogs. */
    static final Duration LEADER_WARM_UP = Duration.ofMinutes(2);

    /** Each of these problems masks any other problem with the client's backups. */
    private static final List<String> NO_BACKUP_KINDS = List.of("failed-backup", "missed-backup", "suspended");

    private static final Set<String> BAD_BACKUP_KINDS = Set.of("incomplete-backup", "empty-backup", "warned-backup");
    private static final Set<String> NO_LEADER_CAUSES = Set.of("active-silent", "waits");

    final String nodeId;
    final ClusterState state;
    final long nowMicros;
    private final HealthSnapshot snapshot;
    private final Duration leaderStableFor;
    private final Map<String, AlertLine> problemsByKey = new HashMap<>();
    private final Map<String, StateQueries.Client> clientsBySubject = new HashMap<>();
    private final Set<UUID> clientsWithOpenJobs;

    /** @param leaderStableFor how long {@link HealthSnapshot#leader} has been unchanged */
    PendingAlerts(String nodeId, HealthSnapshot snapshot, Duration leaderStableFor, Timing timing) {
        Instant now = timing.clock().instant();
        this.nodeId = nodeId;
        this.snapshot = snapshot;
        this.state = snapshot.state();
        this.leaderStableFor = leaderStableFor;
        this.nowMicros = Micros.of(now);
        this.clientsWithOpenJobs = state.openJobs().stream()
                .filter(job -> !job.isContinuous())
                .map(JobRecord::client)
                .collect(Collectors.toSet());
        StateQueries queries = StateQueries.of(state);
        for (StateQueries.Client client : queries.clients()) {
            clientsBySubject.put(AlertLine.sanitize(AlertLine.CLIENT_PREFIX + client.name()), client);
            clientsBySubject.put("agent/" + client.id(), client);
        }
        snapshot.needs().forEach(this::add);
        if (isLeader()) {
            // Skip a job's warning if another problem already points to that job.
            Set<String> explained = snapshot.needs().stream().map(Need::next).collect(Collectors.toSet());
            BackupFreshness.backupWarnings(queries, now).stream()
                    .filter(n -> !explained.contains(n.next()))
                    .forEach(this::add);
        }
        if (snapshot.leader() == HealthSnapshot.Leader.NONE
                && leaderStableFor.compareTo(timing.durationOf(Timing.Wait.NO_LEADER_ALERT)) >= 0) {
            Optional<Need> why = snapshot.needs().stream()
                    .filter(n -> NO_LEADER_CAUSES.contains(n.kind()))
                    .findFirst();
            add(new Need(
                    AlertLine.NO_LEADER,
                    "cluster",
                    why.map(Need::what)
                            .orElse("Node %s finds no leader at the active site: backups may have stopped"
                                    .formatted(nodeId)),
                    why.map(Need::next).orElse("holdfast status")));
        }
    }

    private void add(Need need) {
        AlertLine notice = AlertLine.of(need);
        if (isLeader() || notice.isNodeLocal()) {
            problemsByKey.putIfAbsent(notice.key(), notice);
        }
    }

    /** Whether this node reports for the whole cluster. False during a switchover, when it could not record what it sent. */
    boolean isLeader() {
        return snapshot.leader() == HealthSnapshot.Leader.SELF
                && state.pendingSwitchover().isEmpty();
    }

    Instant now() {
        return Micros.toInstant(nowMicros);
    }

    String cluster() {
        return state.mbr().map(Mbr::name).orElse("");
    }

    /** Returns the current problems that this node should report through the alert. */
    List<AlertLine> problemsFor(AlertResource alert) {
        String itself = AlertLine.sanitize("alert " + alert.name() + " at node " + nodeId);
        boolean anotherWatches = snapshot.peers().entrySet().stream()
                .anyMatch(p -> p.getKey().compareTo(nodeId) < 0 && !p.getValue().contains(alert.name()));
        return problemsByKey.values().stream()
                .filter(n -> covers(alert, n) && !n.subject().equals(itself))
                .filter(n -> !(anotherWatches && n.kind().equals(AlertLine.NO_LEADER)))
                .toList();
    }

    /**
     * Returns all open problems once any is due for a reminder, so that they share one message from then on.
     *
     * @param reportedAt when each was last reported, by key
     */
    List<AlertLine> dueReminders(AlertTimes times, List<AlertLine> problems, Map<String, Long> reportedAt) {
        // An alarm is an event: it does not last.
        List<AlertLine> open = problems.stream()
                .filter(n -> !n.kind().equals(AlertLine.KIND_ALARM))
                .toList();
        long oldest = open.stream()
                .mapToLong(n -> reportedAt.getOrDefault(n.key(), nowMicros))
                .min()
                .orElse(nowMicros);
        Duration age = Duration.of(nowMicros - oldest, ChronoUnit.MICROS);
        return times.remind().filter(after -> age.compareTo(after) >= 0).isPresent()
                ? open.stream().sorted(AlertLine.ORDER).toList()
                : List.of();
    }

    /** Returns the failovers and switchovers after the given epoch. */
    List<AlertLine> siteChanges(AlertResource alert, Epoch known) {
        List<AlertLine> moves = new ArrayList<>();
        Site before = known.site();
        for (EpochRecord record : state.epochs()) {
            StateCommand.EpochChange change = record.change();
            Site site = change.epoch().site();
            if (isLeader() && site != before && change.epoch().compareTo(known) > 0) {
                boolean lost = change.kind().isFailover();
                moves.add(new AlertLine(
                        lost ? AlertLine.KIND_FAILOVER : AlertLine.KIND_SWITCHOVER,
                        "epoch " + change.epoch(),
                        "Site %s became active at %s (%s, by %s: %s)"
                                .formatted(
                                        site.word(),
                                        Instant.ofEpochSecond(record.timeMicros() / 1_000_000),
                                        AlertResource.word(change.kind()),
                                        change.operator(),
                                        change.reason().replaceFirst(": $", "")),
                        lost ? "holdfast loss-ledger" : "holdfast status"));
            }
            before = site;
        }
        return moves.stream().filter(n -> covers(alert, n)).toList();
    }

    /** Whether the problem passes the alert's severity, owner and group filters. */
    boolean covers(AlertResource alert, AlertLine notice) {
        Optional<ClientResource> client =
                Optional.ofNullable(clientsBySubject.get(notice.subject())).map(StateQueries.Client::view);
        return notice.severity().compareTo(alert.severity()) <= 0
                && (alert.owner().isEmpty() || alert.owner().equals(client.map(ClientResource::owner)))
                && (alert.group().isEmpty() || alert.group().equals(client.map(ClientResource::group)));
    }

    /** Whether a reported problem is known to be resolved. One that merely cannot be observed now is not. */
    boolean isResolved(AlertLine reported, long reportedMicros) {
        if (problemsByKey.containsKey(reported.key())) {
            return false;
        }
        if (NO_BACKUP_KINDS.contains(reported.kind()) || BAD_BACKUP_KINDS.contains(reported.kind())) {
            StateQueries.Client client = clientsBySubject.get(reported.subject());
            boolean tries = client != null
                    && clientsWithOpenJobs.contains(client.id())
                    && state.lastGoodBackupMicros(client.id()).orElse(0L) < reportedMicros;
            return !tries
                    && NO_BACKUP_KINDS.stream()
                            .noneMatch(kind -> problemsByKey.containsKey(kind + ": " + reported.subject()));
        }
        boolean learnt = leaderStableFor.compareTo(LEADER_WARM_UP) >= 0;
        boolean answers =
                snapshot.silent().stream().noneMatch(node -> reported.subject().endsWith("node " + node));
        return switch (reported.kind()) {
            case AlertLine.NO_LEADER -> snapshot.leader() != HealthSnapshot.Leader.NONE;
            // Alarms are lost on restart, so their absence proves nothing.
            case AlertLine.KIND_ALARM -> nowMicros - reportedMicros > TimeUnit.DAYS.toMicros(1);
            case "not-shipped", "rpo" ->
                state.replicationStatus().mode() == ReplicationStatus.Mode.SYNC || state.hasOneSite();
            case "no-answer" -> answers;
            case "disk", "clock", "alert-fails", "bucket", "bucket-unlocked", "flood" -> learnt && answers;
            case "damage",
                    "device-elsewhere",
                    "certificate",
                    "unreachable",
                    "row-set-aside",
                    "deletion-fails",
                    "deletion-waits" -> learnt && snapshot.silent().isEmpty();
            default -> true;
        };
    }
}
