package io.holdfast.node.history;

import com.google.common.collect.Streams;
import io.holdfast.catalog.proto.v1.ClientPieces;
import io.holdfast.common.Uuids;
import io.holdfast.node.api.HistoryView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.health.BackupFreshness;
import io.holdfast.node.health.BackupFreshnessCache;
import io.holdfast.node.health.BackupMarkHealthChecks;
import io.holdfast.node.health.HealthChecks;
import io.holdfast.node.health.MachineHealthChecks;
import io.holdfast.node.schedule.RtoCompliance;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.ExpiredPiece;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Micros;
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
    static final Comparator<HistoryView.Client> WORST_FIRST = Comparator.comparing(HistoryView.Client::retired)
            .thenComparing(c -> c.trouble() == null)
            .thenComparing(c -> c.newest() != null)
            .thenComparing(HistoryView.Client::atBoth)
            .thenComparingDouble(c -> c.total().rate().orElse(1))
            .thenComparing(c -> !c.critical())
            .thenComparing(HistoryView.Client::name);

    private final StateQueries queries;
    private final Predicate<JobRecord> isProtected;
    private final boolean evictedProtected;
    private final Optional<Map<String, ClientPieces>> backupsByClient;
    private final Map<UUID, Long> singleSiteCounts;
    private final Map<UUID, Long> lostCounts;
    private final Set<UUID> lostJobs;
    private final Function<UUID, Optional<Long>> lastGoodBackupMicros;
    private final Map<UUID, RtoCompliance.Measured> measuredRestores;
    private final Map<String, String> problemsBySubject = new HashMap<>();

    /**
     * @param isProtected whether a job's backup may be shown as at both sites
     * @param evictedProtected whether that holds for all jobs evicted from the cluster state
     * @param backupsByClient keyed by client id; empty if a catalog is unreachable
     * @param clientFacts what this node knows of clients beyond the cluster state
     */
    RestorePointFinder(
            StateQueries queries,
            Predicate<JobRecord> isProtected,
            boolean evictedProtected,
            Optional<Map<String, ClientPieces>> backupsByClient,
            Stream<HealthChecks.Fact> clientFacts,
            Instant now) {
        this.queries = queries;
        this.isProtected = isProtected;
        this.evictedProtected = evictedProtected;
        this.backupsByClient = backupsByClient;
        ClusterState state = queries.state();
        singleSiteCounts = Stream.concat(
                        state.expiries().stream()
                                .filter(e -> !e.isExpiredEverywhere())
                                .map(ExpiredPiece::client),
                        state.unprotectedPieces().stream().map(JobRecord::client))
                .collect(Collectors.groupingBy(client -> client, Collectors.counting()));
        lostJobs = state.lostPieces();
        lostCounts = lostJobs.stream()
                .flatMap(id -> state.job(id).stream())
                .filter(job -> job.row().isPresent() && !job.isExpired() && !job.isUndoCopy())
                .collect(Collectors.groupingBy(JobRecord::client, Collectors.counting()));
        lastGoodBackupMicros = BackupFreshness.newestRestorableMicros(state, now);
        measuredRestores = RtoCompliance.measurements(queries);
        for (HealthChecks.Fact fact : Streams.concat(
                        BackupMarkHealthChecks.facts(queries).stream(),
                        clientFacts,
                        BackupFreshnessCache.facts(queries, now).stream(),
                        MachineHealthChecks.facts(queries).stream())
                .toList()) {
            HealthChecks.evaluate(List.of(fact), Micros.of(now))
                    .forEach(need -> problemsBySubject.putIfAbsent(need.subject(), need.what()));
        }
    }

    private record Point(long micros, boolean atBoth, long bytes) {}

    HistoryView.Client summarize(
            StateQueries.Client client, DailyOutcomeTotals.Line sums, Optional<Site> unreachableSite) {
        ClientResource view = client.view();
        Optional<ClientPieces> listed =
                backupsByClient.map(all -> all.getOrDefault(client.id().toString(), ClientPieces.getDefaultInstance()));
        Optional<Point> newest =
                lastGoodBackupMicros.apply(client.id()).flatMap(began -> newestPoint(client.id(), began, listed));
        long points = listed.map(l -> Math.max(0, l.getPieces() - lostCounts.getOrDefault(client.id(), 0L)))
                .orElse(-1L);
        long alone = evictedProtected
                ? singleSiteCounts.getOrDefault(client.id(), 0L)
                : points
                        - backupJobs(client.id())
                                .filter(job -> !job.isExpired() && isAtBothSites(job))
                                .count();
        // Backups after the newest good one are incomplete, and do not count as restore points.
        List<JobRecord> later = newest.stream()
                .flatMap(good -> backupJobs(client.id()).takeWhile(job -> job.openedMicros() > good.micros()))
                .filter(job -> !job.isExpired() && !job.isGoodBackup() && !lostJobs.contains(job.id()))
                .toList();
        if (points > later.size()) {
            points -= later.size();
            alone -= later.stream().filter(job -> !isAtBothSites(job)).count();
        }
        RtoCompliance.Measured restore = measuredRestores.get(client.id());
        return new HistoryView.Client(
                client.id(),
                view.name(),
                view.group(),
                queries.group(client).policy(),
                view.critical(),
                view.retired(),
                newest.map(p -> Moment.of(p.micros())).orElse(null),
                newest.filter(Point::atBoth).isPresent(),
                problemsBySubject.get("client " + view.name()),
                points,
                Math.clamp(alone, 0L, Math.max(0, points)),
                newest.map(Point::bytes)
                        .or(() -> listed.map(ClientPieces::getNewestBytes))
                        .orElse(-1L),
                restore == null
                        ? null
                        : new HistoryView.Restore(restore.duration().toMillis() / 1e3, Moment.of(restore.atMicros())),
                sums.last24h,
                sums.last7d,
                sums.total,
                new String(sums.outcomeLetters),
                listed.filter(l -> l.hasTotalBytes() || l.getPieces() == 0)
                        .map(ClientPieces::getTotalBytes)
                        .orElse(null),
                unreachableSite.map(Site::word).orElse(null));
    }

    /** Returns the client's jobs that produced a backup, newest first, excluding imports. */
    private Stream<JobRecord> backupJobs(UUID client) {
        return queries.state().jobsOf(client).stream()
                .filter(job -> job.row().isPresent() && !job.isImport() && !job.isUndoCopy());
    }

    /** @param began the start of the newest good backup, which may since have been evicted, expired or lost */
    private Optional<Point> newestPoint(UUID client, long began, Optional<ClientPieces> listed) {
        if (backupJobs(client).noneMatch(job -> job.openedMicros() == began)) {
            return listed.isEmpty()
                    ? Optional.of(new Point(began, evictedProtected, -1))
                    : pointFromCatalog(began, listed.get());
        }
        return backupJobs(client)
                .filter(job -> job.openedMicros() <= began
                        && job.isGoodBackup()
                        && !job.isExpired()
                        && !lostJobs.contains(job.id()))
                .findFirst()
                .map(job -> new Point(
                        job.openedMicros(), isAtBothSites(job), job.totals().sourceBytes()))
                .or(() -> listed.filter(
                                l -> backupJobs(client).allMatch(job -> job.openedMicros() > l.getNewestMicros()))
                        .flatMap(l -> pointFromCatalog(began, l)));
    }

    private Optional<Point> pointFromCatalog(long began, ClientPieces listed) {
        return Uuids.parse(listed.getNewestId())
                .map(piece -> new Point(
                        Math.min(began, listed.getNewestMicros()),
                        evictedProtected && queries.state().expiry(piece).isEmpty(),
                        listed.getNewestBytes()));
    }

    private boolean isAtBothSites(JobRecord job) {
        return isProtected.test(job)
                && queries.state().expiry(job.row().orElseThrow().piece()).isEmpty();
    }
}
