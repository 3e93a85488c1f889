package io.holdfast.node.history;

import com.google.common.collect.Streams;
import io.holdfast.catalog.proto.v1.ClientPieces;
import io.holdfast.node.api.HistoryView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.health.BackupFreshness;
import io.holdfast.node.health.BackupFreshnessCache;
import io.holdfast.node.health.BackupMarkHealthChecks;
import io.holdfast.node.health.HealthChecks;
import io.holdfast.node.health.MachineHealthChecks;
import io.holdfast.node.jobs.RtoCompliance;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.ExpiredPiece;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Site;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Computes what each client can be restored to now. Pure; it looks at the newest jobs of the clients that it is asked for. */
final class RestorePointFinder {
    /** Clients that need attention, then those without a backup, then at one site only; ties by reliability and criticality. */
    static final Comparator<HistoryView.Client> WORST_FIRST =
            Comparator.comparing(HistoryView.Client::retired)
                    .thenComparing(c -> c.trouble() == null)
                    .thenComparing(c -> c.newest() != null)
                    .thenComparing(HistoryView.Client::atBoth)
                    .thenComparingDouble(c -> c.total().rate().orElse(1))
                    .thenComparing(c -> !c.critical())
                    .thenComparing(HistoryView.Client::name);

    private final StateQueries record;
    private final Predicate<JobRecord> proven;
    private final boolean forgottenProven;
    private final Optional<Map<String, ClientPieces>> pieces;
    private final Map<UUID, Long> atOneSite;
    private final Map<UUID, Long> gone;
    private final Set<UUID> lost;
    private final Function<UUID, Optional<Long>> restorable;
    private final Map<UUID, RtoCompliance.Measured> restores;
    private final Map<String, String> troubles = new HashMap<>();

    /**
     * @param isProtected whether a job's backup may be shown as at both sites
     * @param evictedProtected whether that holds for all jobs evicted from the cluster state
     * @param backupsByClient keyed by client id; empty if a catalog is unreachable
     * @param clientFacts what this node knows of clients beyond the cluster state
     */
    RestorePointFinder(
            StateQueries record,
            Predicate<JobRecord> proven,
            boolean forgottenProven,
            Optional<Map<String, ClientPieces>> pieces,
            Stream<HealthChecks.Fact> heard,
            Instant now) {
        this.record = record;
        this.proven = proven;
        this.forgottenProven = forgottenProven;
        this.pieces = pieces;
        ClusterState state = record.state();
        atOneSite =
                Stream.concat(
                                state.expiries().stream()
                                        .filter(e -> !e.isEverywhere())
                                        .map(ExpiredPiece::client),
                                state.unprotectedPieces().stream().map(JobRecord::client))
                        .collect(Collectors.groupingBy(client -> client, Collectors.counting()));
        lost = state.lostPieces();
        gone =
                lost.stream()
                        .flatMap(id -> state.job(id).stream())
                        .filter(job -> job.row().isPresent() && !job.isExpired())
                        .collect(Collectors.groupingBy(JobRecord::client, Collectors.counting()));
        restorable = BackupFreshness.restorable(state, now);
        restores = RtoCompliance.measurements(record);
        for (HealthChecks.Fact fact :
                Streams.concat(
                                BackupMarkHealthChecks.facts(record).stream(),
                                heard,
                                BackupFreshnessCache.of(record, now).stream(),
                                MachineHealthChecks.facts(record).stream())
                        .toList()) {
            HealthChecks.of(List.of(fact), now.toEpochMilli() * 1000)
                    .forEach(need -> troubles.putIfAbsent(need.subject(), need.what()));
        }
    }

    private record Point(long micros, boolean atBoth, long bytes) {}

    HistoryView.Client of(
            StateQueries.Client client, DailyOutcomeTotals.Line sums, Optional<Site> silent) {
        ClientResource view = client.view();
        Optional<ClientPieces> listed =
                pieces.map(all ->
                        all.getOrDefault(
                                client.id().toString(), ClientPieces.getDefaultInstance()));
        Optional<Point> newest =
                restorable.apply(client.id()).flatMap(began -> newest(client.id(), began, listed));
        long points =
                listed.map(l -> Math.max(0, l.getPieces() - gone.getOrDefault(client.id(), 0L)))
                        .orElse(-1L);
        long alone =
                forgottenProven
                        ? atOneSite.getOrDefault(client.id(), 0L)
                        : points
                                - made(client.id())
                                        .filter(job -> !job.isExpired() && isAtBoth(job))
                                        .count();
        // Backups after the newest good one are incomplete, and do not count as restore points.
        List<JobRecord> later =
                newest.stream()
                        .flatMap(good ->
                                made(client.id())
                                        .takeWhile(job -> job.openedMicros() > good.micros()))
                        .filter(job ->
                                !job.isExpired() && !job.isGoodBackup() && !lost.contains(job.id()))
                        .toList();
        if (points > later.size()) {
            points -= later.size();
            alone -= later.stream().filter(job -> !isAtBoth(job)).count();
        }
        RtoCompliance.Measured restore = restores.get(client.id());
        return new HistoryView.Client(
                client.id(),
                view.name(),
                view.group(),
                record.group(client).policy(),
                view.critical(),
                view.retired(),
                newest.map(p -> Moment.of(p.micros())).orElse(null),
                newest.filter(Point::atBoth).isPresent(),
                troubles.get("client " + view.name()),
                points,
                Math.clamp(alone, 0L, Math.max(0, points)),
                newest.map(Point::bytes)
                        .or(() -> listed.map(ClientPieces::getNewestBytes))
                        .orElse(-1L),
                restore == null
                        ? null
                        : new HistoryView.Restore(
                                restore.takes().toMillis() / 1e3, Moment.of(restore.atMicros())),
                sums.last24h,
                sums.last7d,
                sums.total,
                new String(sums.strip),
                listed.filter(l -> l.hasTotalBytes() || l.getPieces() == 0)
                        .map(ClientPieces::getTotalBytes)
                        .orElse(null),
                silent.map(Site::word).orElse(null));
    }

    /** Returns the client's jobs that produced a backup, newest first, excluding imports. */
    private Stream<JobRecord> made(UUID client) {
        return record.state().jobsOf(client).stream()
                .filter(job -> job.row().isPresent() && !job.isImport());
    }

    /** @param began the start of the newest good backup, which may since have been evicted, expired or lost */
    private Optional<Point> newest(UUID client, long began, Optional<ClientPieces> listed) {
        if (made(client).noneMatch(job -> job.openedMicros() == began)) {
            return listed.isEmpty()
                    ? Optional.of(new Point(began, forgottenProven, -1))
                    : forgotten(began, listed.get());
        }
        return made(client)
                .filter(job ->
                        job.openedMicros() <= began
                                && job.isGoodBackup()
                                && !job.isExpired()
                                && !lost.contains(job.id()))
                .findFirst()
                .map(job ->
                        new Point(job.openedMicros(), isAtBoth(job), job.totals().sourceBytes()))
                .or(() ->
                        listed.filter(l ->
                                        made(client)
                                                .allMatch(job ->
                                                        job.openedMicros() > l.getNewestMicros()))
                                .flatMap(l -> forgotten(began, l)));
    }

    private Optional<Point> forgotten(long began, ClientPieces listed) {
        return StateQueries.uuid(listed.getNewestId())
                .map(piece ->
                        new Point(
                                Math.min(began, listed.getNewestMicros()),
                                forgottenProven && record.state().expiry(piece).isEmpty(),
                                listed.getNewestBytes()));
    }

    private boolean isAtBoth(JobRecord job) {
        return proven.test(job) && record.state().expiry(job.row().orElseThrow().piece()).isEmpty();
    }
}
