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
    static final Duration LEARNS = Duration.ofMinutes(2);

    /** Each of these problems masks any other problem with the client's backups. */
    private static final List<String> UNBACKED =
            List.of("failed-backup", "missed-backup", "suspended");

    private static final Set<String> BACKED_BADLY =
            Set.of("incomplete-backup", "empty-backup", "warned-backup");
    private static final Set<String> WHY_NO_LEADER = Set.of("active-silent", "waits");

    final String self;
    final ClusterState state;
    final long nowMicros;
    private final HealthSnapshot snapshot;
    private final Duration lasted;
    private final Map<String, AlertLine> notices = new HashMap<>();

    private final Map<String, StateQueries.Client> clients = new HashMap<>();

    private final Set<UUID> running;

    /** @param leaderStableFor how long {@link HealthSnapshot#leader} has been unchanged */
    PendingAlerts(String self, HealthSnapshot snapshot, Duration lasted, Timing timing) {
        Instant now = timing.clock().instant();
        this.self = self;
        this.snapshot = snapshot;
        this.state = snapshot.state();
        this.lasted = lasted;
        this.nowMicros = ChronoUnit.MICROS.between(Instant.EPOCH, now);
        this.running =
                state.openJobs().stream()
                        .filter(job -> !job.isLog())
                        .map(JobRecord::client)
                        .collect(Collectors.toSet());
        StateQueries record = StateQueries.in(state);
        for (StateQueries.Client client : record.clients()) {
            clients.put(AlertLine.harmless(AlertLine.CLIENT + client.view().name()), client);
            clients.put("agent/" + client.id(), client);
        }
        snapshot.needs().forEach(this::add);
        if (leads()) {
            // Skip a job's warning if another problem already points to that job.
            Set<String> explained =
                    snapshot.needs().stream().map(Need::next).collect(Collectors.toSet());
            BackupFreshness.warned(record, now).stream()
                    .filter(n -> !explained.contains(n.next()))
                    .forEach(this::add);
        }
        if (snapshot.leader() == HealthSnapshot.Leader.NONE
                && lasted.compareTo(timing.of(Timing.Wait.NO_LEADER_ALERT)) >= 0) {
            Optional<Need> why =
                    snapshot.needs().stream()
                            .filter(n -> WHY_NO_LEADER.contains(n.kind()))
                            .findFirst();
            add(
                    new Need(
                            AlertLine.NO_LEADER,
                            "cluster",
                            why.map(Need::what)
                                    .orElse(
                                            "Node "
                                                    + self
                                                    + " finds no leader at the active site: backups may have stopped"),
                            why.map(Need::next).orElse("holdfast status")));
        }
    }

    private void add(Need need) {
        AlertLine notice = AlertLine.of(need);
        if (leads() || notice.isOwn()) {
            notices.putIfAbsent(notice.key(), notice);
        }
    }

    /** Whether this node reports for the whole cluster. False during a switchover, when it could not record what it sent. */
    boolean leads() {
        return snapshot.leader() == HealthSnapshot.Leader.SELF && state.draining().isEmpty();
    }

    Instant now() {
        return Instant.EPOCH.plus(nowMicros, ChronoUnit.MICROS);
    }

    String cluster() {
        return state.mbr().map(Mbr::name).orElse("");
    }

    /** Returns the current problems that this node should report through the alert. */
    List<AlertLine> wrong(AlertResource alert) {
        String itself = AlertLine.harmless("alert " + alert.name() + " at node " + self);
        boolean anotherWatches =
                snapshot.peers().entrySet().stream()
                        .anyMatch(p ->
                                p.getKey().compareTo(self) < 0
                                        && !p.getValue().contains(alert.name()));
        return notices.values().stream()
                .filter(n -> covers(alert, n) && !n.subject().equals(itself))
                .filter(n -> !(anotherWatches && n.kind().equals(AlertLine.NO_LEADER)))
                .toList();
    }

    /**
     * Returns all open problems once any is due for a reminder, so that they share one message from then on.
     *
     * @param reportedAt when each was last reported, by key
     */
    List<AlertLine> lasting(AlertTimes times, List<AlertLine> wrong, Map<String, Long> told) {
        // An alarm is an event: it does not last.
        List<AlertLine> open =
                wrong.stream().filter(n -> !n.kind().equals(AlertLine.ALARM)).toList();
        long oldest =
                open.stream()
                        .mapToLong(n -> told.getOrDefault(n.key(), nowMicros))
                        .min()
                        .orElse(nowMicros);
        Duration age = Duration.of(nowMicros - oldest, ChronoUnit.MICROS);
        return times.remind().filter(after -> age.compareTo(after) >= 0).isPresent()
                ? open.stream().sorted(AlertLine.ORDER).toList()
                : List.of();
    }

    /** Returns the failovers and switchovers after the given epoch. */
    List<AlertLine> moves(AlertResource alert, Epoch known) {
        List<AlertLine> moves = new ArrayList<>();
        Site before = known.site();
        for (EpochRecord record : state.epochs()) {
            StateCommand.EpochChange change = record.change();
            Site site = change.epoch().site();
            if (leads() && site != before && change.epoch().compareTo(known) > 0) {
                boolean lost = change.kind().losesASite();
                moves.add(
                        new AlertLine(
                                lost ? AlertLine.FAILOVER : AlertLine.SWITCHOVER,
                                "epoch " + change.epoch(),
                                "Site %s became active at %s (%s, by %s: %s)"
                                        .formatted(
                                                site.word(),
                                                Instant.ofEpochSecond(
                                                        record.timeMicros() / 1_000_000),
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
                Optional.ofNullable(clients.get(notice.subject())).map(StateQueries.Client::view);
        return notice.severity().compareTo(alert.severity()) <= 0
                && (alert.owner().isEmpty()
                        || alert.owner().equals(client.map(ClientResource::owner)))
                && (alert.group().isEmpty()
                        || alert.group().equals(client.map(ClientResource::group)));
    }

    /** Whether a reported problem is known to be resolved. One that merely cannot be observed now is not. */
    boolean isOver(AlertLine told, long toldMicros) {
        if (notices.containsKey(told.key())) {
            return false;
        }
        if (UNBACKED.contains(told.kind()) || BACKED_BADLY.contains(told.kind())) {
            StateQueries.Client client = clients.get(told.subject());
            boolean tries =
                    client != null
                            && running.contains(client.id())
                            && state.backedMicros(client.id()).orElse(0L) < toldMicros;
            return !tries
                    && UNBACKED.stream()
                            .noneMatch(kind -> notices.containsKey(kind + ": " + told.subject()));
        }
        boolean learnt = lasted.compareTo(LEARNS) >= 0;
        boolean answers =
                snapshot.silent().stream()
                        .noneMatch(node -> told.subject().endsWith("node " + node));
        return switch (told.kind()) {
            case AlertLine.NO_LEADER -> snapshot.leader() != HealthSnapshot.Leader.NONE;
            // Alarms are lost on restart, so their absence proves nothing.
            case AlertLine.ALARM -> nowMicros - toldMicros > TimeUnit.DAYS.toMicros(1);
            case "not-shipped", "rpo" ->
                    state.repl().mode() == ReplicationStatus.Mode.SYNC || state.hasOneSite();
            case "no-answer" -> answers;
            case "disk", "clock", "alert-fails", "bucket", "flood" -> learnt && answers;
            case "damage",
                    "device-elsewhere",
                    "certificate",
                    "unreachable",
                    "row-set-aside",
                    "deletion-fails",
                    "deletion-waits" ->
                    learnt && snapshot.silent().isEmpty();
            default -> true;
        };
    }
}
