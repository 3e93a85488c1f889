package io.holdfast.node.retention;

import com.google.common.collect.Lists;
import io.holdfast.catalog.CatalogPiece;
import io.holdfast.catalog.CatalogRow;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.gc.SiteRetentionPlan;
import io.holdfast.modeswitch.SiteRole;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.EndingView;
import io.holdfast.node.api.ExpiryView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.RetentionView;
import io.holdfast.node.jobs.LateBackupHolds;
import io.holdfast.node.state.CatalogResponses;
import io.holdfast.node.state.ClientNames;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateResources;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.ExpiredPiece;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.LegalHold;
import io.holdfast.replication.state.PendingExpiry;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.Micros;
import io.holdfast.standard.PolicyResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Retention;
import io.holdfast.standard.Site;
import io.holdfast.standard.UndoCopy;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies retention and manual expiry to data pieces; the {@link TombstoneWriter} follows. Runs on the active leader.
 * The sequence is: Expire in the log; once that is acknowledged by the other site, a tombstone in the active catalog, which is
 * replicated; then a mark at each site whose catalog has it. A piece that expires at one site, while the other keeps it (G5), gets
 * no tombstone: the catalogs go on listing it, and the store of that one site deletes it.
 *
 * <p>Expiries caused by an operator, manually or by a policy change, take effect after a delay in which they can be undone. Locked
 * pieces cannot be expired.
 *
 * <p>The numbered G rules are defined in libs/chunk-store/GC.md.
 */
public final class RetentionService {
    private static final Logger LOG = LoggerFactory.getLogger(RetentionService.class);
    private static final StateQueries.SiteRetention UNDO_RETENTION =
            new StateQueries.SiteRetention(Retention.of(UndoCopy.KEEP), Retention.of(UndoCopy.KEEP), false);

    private final RaftClusterStateStore stateStore;
    private final NodeRpcClients rpcClients;

    private final Predicate<JobRecord> isShownProtected;
    private final Duration undeleteDelay;
    private final UndeletePeriod undeletePeriod;
    private final InstantSource clock;

    /**
     * @param isShownProtected whether a job's piece may be shown as DR_PROTECTED
     * @param undeleteDelay how long an operator's expiry can be undone; zero to expire immediately
     * @param noticePeriod the same for an expiry by policy
     */
    RetentionService(
            RaftClusterStateStore stateStore,
            NodeRpcClients rpcClients,
            Predicate<JobRecord> isShownProtected,
            Duration undeleteDelay,
            Duration noticePeriod,
            InstantSource clock) {
        this.undeletePeriod = new UndeletePeriod(stateStore, noticePeriod);
        this.undeleteDelay = undeleteDelay;
        this.clock = clock;
        this.stateStore = stateStore;
        this.rpcClients = rpcClients;
        this.isShownProtected = isShownProtected;
    }

    boolean isPaused() {
        return Micros.now(clock) < PostRecoveryExpiryPause.endMicros(stateStore.state(), undeleteDelay);
    }

    /** Whether the piece with this header has expired at a site. */
    public static boolean isExpired(ClusterState state, ChunkId header, Site site) {
        return state.expiries().stream().anyMatch(e -> e.header().equals(header) && e.isExpiredAt(site));
    }

    /** Whether a site's catalog may accept a row without its piece, because the piece has expired. */
    public static boolean acceptsRowWithoutPiece(ClusterState state, ChunkId header, Site site, SiteRole role) {
        return role == SiteRole.STANDBY && isExpired(state, header, site)
                // A piece that only the passive site has: its tombstone is written here.
                || role == SiteRole.ACTIVE
                        && state.expiries().stream()
                                .anyMatch(e -> e.header().equals(header) && e.isExpiredEverywhere() && !e.isUnlisted());
    }

    /** Finds which pieces a site's stores currently hold completely. An unreachable store holds none. */
    interface Stores {
        Set<UUID> piecesStoredAt(StateQueries queries, Site site, List<CatalogRow> rows) throws InterruptedException;
    }

    // Expiry by policy

    /**
     * Returns the key of a backup's retention series: the client's backups of the same sources. Incomplete and imported backups
     * form separate series, so that they displace no regular backup.
     */
    public static String seriesKey(CatalogRecord record) {
        boolean whole = JobRecord.hasAllSources(record) && !record.optional().containsKey(JobRecord.LEFT_OUT_KEY);
        boolean imported = record.optional().containsKey(CatalogRecord.IMPORTED);
        return record.client()
                + (imported ? " imported" : "")
                + (UndoCopy.is(record) ? " undo" : "")
                + (Continuous.isOf(record) ? " continuous" : "")
                + (whole ? " " : " in part ")
                + (imported
                        ? CatalogRecord.importSeries(record.piece(), record.dataPiece(), record.optional())
                        : record.optional().getOrDefault(CatalogRecord.SOURCES, record.dataPiece()));
    }

    /** A catalog row with its retention verdict for each site. */
    record Decisions(CatalogRow row, SiteRetentionPlan.Verdict verdict) {}

    /** Evaluates retention for all pieces in the active catalogs. A piece that only one site would keep is first verified there. */
    List<Decisions> evaluate(StateQueries queries, long nowMicros, boolean clockTrusted, Stores stores)
            throws InterruptedException {
        return evaluate(
                queries, CatalogResponses.pieces(rpcClients, queries).requireAll(), nowMicros, clockTrusted, stores);
    }

    private List<Decisions> evaluate(
            StateQueries queries, List<CatalogPiece> catalogued, long nowMicros, boolean clockTrusted, Stores stores)
            throws InterruptedException {
        Map<UUID, CatalogRow> rows = new HashMap<>();
        List<SiteRetentionPlan.Piece> pieces = new ArrayList<>();
        Map<UUID, StateQueries.SiteRetention> policies = new HashMap<>();
        Set<UUID> lost = queries.state().lostPieces();
        // A backup that has just come back may not have its hold yet.
        Set<UUID> late = new HashSet<>();
        LateBackupHolds.unreleased(queries.state()).forEach(backup -> late.add(backup.piece()));
        RetentionGrouping grouping = new RetentionGrouping(
                queries, catalogued.stream().map(piece -> piece.row().record()).toList());
        for (CatalogPiece piece : catalogued) {
            CatalogRecord record = piece.row().record();
            rows.put(piece.row().piece(), piece.row());
            boolean isUndoCopy = UndoCopy.is(record);
            StateQueries.SiteRetention keeping =
                    isUndoCopy ? UNDO_RETENTION : policies.computeIfAbsent(record.client(), queries::retentionOf);
            pieces.add(new SiteRetentionPlan.Piece(
                    record.piece(),
                    grouping.seriesKey(record),
                    RetentionGrouping.sortTimeMicros(record),
                    keeping.local(),
                    keeping.dr(),
                    keeping.drMayExpireFirst(),
                    late.contains(record.piece())
                            || queries.state()
                                    .holdOn(record.piece(), record.client())
                                    .isPresent(),
                    // An undo copy is not kept as the newest of its source.
                    !isUndoCopy
                            && StateQueries.jobIdOf(record)
                                    .filter(lost::contains)
                                    .isEmpty(),
                    StateQueries.jobIdOf(record)
                            .filter(id -> isProtected(queries, id))
                            .isPresent(),
                    expiredAt(queries.state().expiry(record.piece())),
                    grouping.countingOf(record)));
        }
        Function<UUID, CatalogRow> rowOf = id -> Objects.requireNonNull(rows.get(id));
        Proofs proofs = (site, ids) ->
                stores.piecesStoredAt(queries, site, ids.stream().map(rowOf).toList());
        SiteRetentionPlan plan = plan(pieces, nowMicros, clockTrusted, queries.activeSite(), proofs);
        Map<UUID, Long> changed = new HashMap<>();
        List<Decisions> decisions = new ArrayList<>();
        for (SiteRetentionPlan.Verdict verdict : plan.verdicts()) {
            CatalogRow row = rowOf.apply(verdict.piece().id());
            CatalogRecord record = row.record();
            long since = changed.computeIfAbsent(record.client(), queries::retentionChangedMicros);
            var paused = PostRecoveryExpiryPause.postpone(queries.state(), undeleteDelay, nowMicros, verdict);
            var postponed = paused.isPresent()
                    ? paused.get()
                    : ExpiryPostponement.apply(
                            record, grouping.marksOf(record), verdict, since, undeleteDelay, nowMicros);
            decisions.add(new Decisions(
                    row, grouping.keepLastDay(row.record(), grouping.keepLastOfGoneGuest(postponed), nowMicros)));
        }
        return decisions;
    }

    /** Returns when a backup's lock ends by the leader's clock; 0 without a lock. Each store also enforces the lock itself. */
    static long lockedUntilMicros(CatalogRecord record) {
        Duration lock = record.lock();
        return lock.isZero() ? 0 : record.backupTimeMicros() + Micros.of(lock);
    }

    /** Finds which of the given pieces a site's stores hold completely. */
    interface Proofs {
        Set<UUID> piecesStoredAt(Site site, List<UUID> pieces) throws InterruptedException;
    }

    /**
     * Plans until every piece that only one site would keep is verified there. A missing piece displaces no other, which may
     * leave further pieces to verify.
     */
    static SiteRetentionPlan plan(
            List<SiteRetentionPlan.Piece> pieces, long nowMicros, boolean clockTrusted, Site active, Proofs proofs)
            throws InterruptedException {
        List<SiteRetentionPlan.Piece> known = new ArrayList<>(pieces);
        Map<Site, Set<UUID>> asked = new EnumMap<>(Site.class);
        while (true) {
            SiteRetentionPlan plan = SiteRetentionPlan.of(known, nowMicros, clockTrusted, active);
            Set<UUID> lacking = new HashSet<>();
            for (Site site : List.of(Site.LOCAL, Site.DR)) {
                Set<UUID> before = asked.computeIfAbsent(site, _ -> new HashSet<>());
                List<UUID> alone = plan.verdicts().stream()
                        .filter(v ->
                                !v.expiringSites().isEmpty() && v.keepingSites().equals(Set.of(site)))
                        .map(v -> v.piece().id())
                        .filter(before::add)
                        .toList();
                if (!alone.isEmpty()) {
                    lacking.addAll(alone);
                    lacking.removeAll(proofs.piecesStoredAt(site, alone));
                }
            }
            if (lacking.isEmpty()) {
                return plan;
            }
            known.replaceAll(p -> lacking.contains(p.id()) ? p.withProven(false) : p);
        }
    }

    /** Whether a job's piece is DR_PROTECTED. True for a dropped job, for which only the check of the stores applies. */
    private boolean isProtected(StateQueries queries, UUID job) {
        return queries.state().job(job).map(isShownProtected::test).orElse(true);
    }

    private static Set<Site> expiredAt(Optional<ExpiredPiece> expiry) {
        return expiry.map(e -> e.onlyAt().map(Set::of).orElseGet(() -> Set.of(Site.LOCAL, Site.DR)))
                .orElseGet(Set::of);
    }

    /** Executes the pending expiries and releases that are due. A piece that has since been put on hold keeps waiting. */
    void executePendingExpiries(long nowMicros) {
        ClusterState state = stateStore.state();
        Map<String, List<StateCommand.Expiring>> pieces = new TreeMap<>();
        for (PendingExpiry pending : state.pendingExpiries()) {
            if (pending.isFromRetention()
                    || Math.max(pending.dueMicros(), PostRecoveryExpiryPause.endMicros(state, undeleteDelay))
                            > nowMicros) {
                continue;
            }
            if (pending.piece().isEmpty()) {
                stateStore.submit(new StateCommand.HoldRelease(pending.id(), pending.who(), pending.reason()));
            } else if (state.holdOn(pending.id(), pending.piece().get().client())
                    .isEmpty()) {
                pieces.computeIfAbsent(pending.who(), _ -> new ArrayList<>())
                        .add(pending.piece().get());
            }
        }
        pieces.forEach((operator, all) ->
                submitExpiries(OrphanPieceFinder.recheckDue(stateStore, rpcClients, all), operator, Optional.empty()));
    }

    /**
     * Expires the backups that their policies no longer keep.
     *
     * @return how many expired, at one site or both
     */
    int expireDue(long nowMicros, boolean clockTrusted, Stores stores) throws InterruptedException {
        OrphanCatalogRowAdopter.adoptFromPassiveSite(stateStore, rpcClients);
        int count = 0;
        // Skipping an unreachable catalog is safe: unseen pieces displace none, so retention keeps
        // more.
        var parts = CatalogResponses.piecesInBatches(rpcClients, stateStore.queries(), 20_000);
        while (parts.hasNext()) {
            count += expireDue(parts.next(), nowMicros, clockTrusted, stores);
        }
        return count;
    }

    private int expireDue(List<CatalogPiece> pieces, long nowMicros, boolean clockTrusted, Stores stores)
            throws InterruptedException {
        StateQueries queries = stateStore.queries();
        Map<Optional<Site>, List<StateCommand.Expiring>> due = new HashMap<>();
        OrphanCatalogRowAdopter.adopt(stateStore, rpcClients, pieces);
        List<UUID> kept = new ArrayList<>();
        for (Decisions one : evaluate(queries, pieces, nowMicros, clockTrusted, stores)) {
            if (!one.verdict().keepingSites().isEmpty()) {
                kept.add(one.row().piece());
            }
            Set<Site> expires = one.verdict().expiringSites();
            if (!expires.isEmpty()) {
                Optional<Site> onlyAt = one.verdict().keepingSites().isEmpty()
                        ? Optional.empty()
                        : expires.stream().findFirst();
                String reason = one.verdict().at(expires.iterator().next()).reason();
                due.computeIfAbsent(onlyAt, _ -> new ArrayList<>()).add(toExpiring(one.row(), reason));
            }
        }
        long remaining = ClusterState.MAX_KEPT_ELSEWHERE
                - queries.state().expiries().stream()
                        .filter(e -> !e.isExpiredEverywhere())
                        .count();
        undeletePeriod.cancelExpiries(kept);
        int count = expireByPolicy(
                undeletePeriod.scheduleExpiries(due.getOrDefault(Optional.<Site>empty(), List.of()), nowMicros),
                Optional.empty());
        for (Site site : List.of(Site.LOCAL, Site.DR)) {
            List<StateCommand.Expiring> there = due.getOrDefault(Optional.of(site), List.of());
            List<StateCommand.Expiring> some = there.subList(0, Math.clamp(remaining, 0, there.size()));
            if (some.size() < there.size()) {
                LOG.warn(
                        "{} backups stay at site {}: at most {} may be kept by one site alone",
                        there.size() - some.size(),
                        site.word(),
                        ClusterState.MAX_KEPT_ELSEWHERE);
            }
            remaining -= some.size();
            count += expireByPolicy(some, Optional.of(site));
        }
        return count;
    }

    private void submitExpiries(List<StateCommand.Expiring> due, String operator, Optional<Site> onlyAt) {
        for (var some : Lists.partition(due, StateCommand.MAX_EXPIRING_PIECES)) {
            stateStore.submit(new StateCommand.Expire(some, operator, onlyAt));
        }
    }

    private int expireByPolicy(List<StateCommand.Expiring> due, Optional<Site> onlyAt) {
        submitExpiries(due, "retention", onlyAt);
        if (!due.isEmpty()) {
            LOG.info(
                    "Retention expires {} backups{}",
                    due.size(),
                    onlyAt.map(s -> " at " + s.word()).orElse(""));
        }
        return due.size();
    }

    private static StateCommand.Expiring toExpiring(CatalogRow row, String reason) {
        return new StateCommand.Expiring(
                row.piece(), row.header(), row.record().client(), StateQueries.jobIdOf(row.record()), reason);
    }

    RetentionView view(StateQueries queries, long nowMicros, boolean clockTrusted, Stores stores)
            throws InterruptedException {
        Map<String, Integer> clients = new HashMap<>();
        for (StateQueries.Client client : queries.clients()) {
            try {
                clients.merge(queries.policy(client).name(), 1, Integer::sum);
            } catch (ApiException e) {
                LOG.debug("Client {} has no policy: {}", client.id(), e.getMessage());
            }
        }
        return new RetentionView(
                StateResources.all(queries.state(), Resource.Type.POLICY)
                        .map(PolicyResource::of)
                        .map(p -> new RetentionView.Policy(
                                p.name(),
                                p.retention().toString(),
                                clients.getOrDefault(p.name(), 0),
                                p.retentionAt(Site.DR).toString(),
                                p.drMayExpireFirst()))
                        .toList(),
                evaluate(queries, nowMicros, clockTrusted, stores).stream()
                        .map(r -> new RetentionView.Piece(
                                r.row().piece(),
                                ClientNames.currentName(queries.state(), r.row().record()),
                                r.row().record().dataPiece(),
                                Moment.of(r.row().record().backupTimeMicros()),
                                r.verdict().action().name(),
                                reason(
                                        pendingExpiry(queries.state(), r.row()),
                                        r.verdict().reason()),
                                sites(r.verdict())))
                        .toList());
    }

    /** Returns a piece's pending expiry; empty while it is on hold. */
    private static Optional<PendingExpiry> pendingExpiry(ClusterState state, CatalogRow row) {
        return state.pendingExpiry(row.piece())
                .filter(_ -> state.holdOn(row.piece(), row.record().client()).isEmpty());
    }

    /** Returns the reason to display: a pending expiry takes precedence over the policy's reason. */
    static String reason(Optional<PendingExpiry> pending, String policyReason) {
        return pending.map(e ->
                        "%s; it expires at %s, unless that is undone".formatted(e.reason(), Moment.of(e.dueMicros())))
                .orElse(policyReason);
    }

    private static List<RetentionView.AtSite> sites(SiteRetentionPlan.Verdict verdict) {
        return List.of(Site.LOCAL, Site.DR).stream()
                .map(site -> new RetentionView.AtSite(
                        site.word(),
                        verdict.at(site).action().name(),
                        verdict.at(site).reason()))
                .toList();
    }

    // Manual expiry

    public List<ExpiryView> expire(Requests.Expire request) {
        StateQueries queries = stateStore.queries();
        String reason = Optional.ofNullable(request.reason()).orElse("");
        List<StateCommand.Expiring> pieces = new ArrayList<>();
        String why = "expired manually" + (reason.isEmpty() ? "" : ": " + reason);
        for (UUID piece : request.pieces()) {
            CatalogRow row = findRow(queries, piece);
            if (Micros.now(clock) < lockedUntilMicros(row.record())) {
                throw ApiException.refused(
                        "Refused to expire backup %s: it is locked until %s"
                                .formatted(piece, Moment.of(lockedUntilMicros(row.record()))),
                        "It cannot be expired before then");
            }
            pieces.add(toExpiring(row, why));
        }
        String client = request.unlistedOf();
        if (client != null) {
            OrphanPieceFinder.Found found = OrphanPieceFinder.find(
                    rpcClients, queries, queries.client(client).id());
            ClusterState state = stateStore.state();
            Stream.concat(
                            OrphanPieceFinder.expirableOrphans(
                                    found.unlisted(), state, Micros.now(clock), "unlisted, " + why)
                                    .stream(),
                            OrphanPieceFinder.expirablePassiveRows(found.passiveOnly(), state, Micros.now(clock))
                                    .stream()
                                    .filter(row -> !request.pieces().contains(row.piece()))
                                    .map(row -> toExpiring(row, "at the passive site alone, " + why)))
                    .limit(Requests.MAX_EXPIRING - pieces.size())
                    .forEach(pieces::add);
        }
        if (pieces.isEmpty()) {
            throw ApiException.notFound(
                    "No store that answers has a backup of client %s that no catalog lists, and that can be expired"
                            .formatted(client),
                    "Locked and held backups are kept. Already expired: holdfast undelete. Expire listed ones by id: holdfast backups");
        }
        String operator = operatorOrDefault(request.operator());
        stateStore.submit(
                undeleteDelay.isZero()
                        ? new StateCommand.Expire(pieces, operator)
                        : new StateCommand.EndLater(
                                pieces, Optional.empty(), Micros.now(clock) + Micros.of(undeleteDelay), operator, why));
        ClusterState now = stateStore.state();
        return pieces.stream()
                .map(StateCommand.Expiring::piece)
                .flatMap(id -> now
                        .pendingExpiry(id)
                        .map(RetentionService::expiryOf)
                        .or(() -> now.expiry(id).map(RetentionService::view))
                        .stream())
                .toList();
    }

    private static ExpiryView expiryOf(PendingExpiry pending) {
        return new ExpiryView(pending.id(), Moment.of(pending.dueMicros()), true, pending.who(), pending.reason());
    }

    // Pending expiries

    public List<EndingView> pendingExpiries() {
        StateQueries queries = stateStore.queries();
        return queries.state().pendingExpiries().stream()
                .sorted(Comparator.comparingLong(PendingExpiry::dueMicros))
                .map(e -> view(queries, e))
                .toList();
    }

    public List<EndingView> undelete(Requests.TakeBack request) {
        StateQueries before = stateStore.queries();
        if (request.ids().stream()
                .allMatch(id -> before.state().pendingExpiry(id).isPresent())) {
            undeletePeriod.holdUndeleted(request.ids(), operatorOrDefault(request.operator()));
        }
        stateStore.submit(new StateCommand.TakeBack(
                request.ids(),
                operatorOrDefault(request.operator()),
                Optional.ofNullable(request.reason()).orElse("")));
        return request.ids().stream()
                .flatMap(id -> before.state().pendingExpiry(id).stream())
                .map(e -> view(before, e))
                .toList();
    }

    private static EndingView view(StateQueries queries, PendingExpiry pending) {
        Optional<LegalHold> hold = queries.state().holds().stream()
                .filter(h -> h.id().equals(pending.id()))
                .findFirst();
        String what = pending.piece()
                .map(p -> "backup of " + queries.clientName(p.client()))
                .or(() -> hold.flatMap(LegalHold::client).map(c -> "hold on client " + queries.clientName(c)))
                .or(() -> hold.flatMap(LegalHold::piece).map(p -> "hold on backup " + p))
                .orElse("hold");
        return new EndingView(
                pending.id(),
                what,
                Moment.of(pending.timeMicros()),
                Moment.of(pending.dueMicros()),
                pending.who(),
                pending.reason());
    }

    private static ExpiryView view(ExpiredPiece expiry) {
        return new ExpiryView(expiry.piece(), Moment.of(expiry.timeMicros()), false, expiry.who(), expiry.reason());
    }

    /** Finds a piece's row even if it has a tombstone, because its data may have reappeared. */
    CatalogRow findRow(StateQueries queries, UUID piece) {
        CatalogResponses<CatalogPiece> asked = CatalogResponses.piece(rpcClients, queries, piece);
        if (!asked.found().isEmpty()) {
            return asked.found().getFirst().row();
        }
        var _ = asked.requireAll(); // throws if a catalog is unreachable, since it may have the row
        List<CatalogPiece> passive = CatalogResponses.queryPassiveSite(
                        rpcClients,
                        queries,
                        catalog -> catalog.get(piece).stream().toList())
                .found();
        if (!passive.isEmpty()) {
            return passive.getFirst().row();
        }
        throw ApiException.notFound(
                "No catalog knows a backup " + piece,
                "See the backups with: holdfast backups. Where a catalog has lost rows: holdfast catalog rebuild --help");
    }

    static String operatorOrDefault(@org.jspecify.annotations.Nullable String operator) {
        return Optional.ofNullable(operator).orElse("operator");
    }
}
