package io.holdfast.node.retention;

import io.holdfast.catalog.CatalogPiece;
import io.holdfast.catalog.CatalogRow;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.gc.SiteRetentionPlan;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.EndingView;
import io.holdfast.node.api.ExpiryView;
import io.holdfast.node.api.HoldView;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.RetentionView;
import io.holdfast.node.state.CatalogResponses;
import io.holdfast.node.state.ClientNames;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.ExpiredPiece;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.LegalHold;
import io.holdfast.replication.state.PendingExpiry;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.PolicyResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies retention, manual expiry and legal holds to data pieces; the {@link TombstoneWriter} follows. Runs on the active leader.
 * The sequence is: Expire in the log; once that is acknowledged by the other site, a tombstone in the active catalog, which is
 * replicated; then a mark at each site whose catalog has it. A piece that expires at one site, while the other keeps it (G5), gets
 * no tombstone: the catalogs go on listing it, and the store of that one site deletes it.
 *
 * <p>Expiries caused by an operator, manually or by a policy change, take effect after a delay in which they can be undone. Locked
 * pieces cannot be expired.
 */
public final class RetentionService {
    private static final Logger LOG = LoggerFactory.getLogger(RetentionService.class);

    private final RaftClusterStateStore log;
    private final NodeRpcClients peers;

    private final Predicate<JobRecord> shown;
    private final Duration delay;
    private final UndeletePeriod notice;
    private final InstantSource clock;

    /**
     * @param isShownProtected whether a job's piece may be shown as DR_PROTECTED
     * @param undeleteDelay how long an operator's expiry can be undone; zero to expire immediately
     * @param noticePeriod the same for an expiry by policy
     */
    RetentionService(
            RaftClusterStateStore log,
            NodeRpcClients peers,
            Predicate<JobRecord> shown,
            Duration delay,
            Duration notice,
            InstantSource clock) {
        this.notice = new UndeletePeriod(log, notice);
        this.delay = delay;
        this.clock = clock;
        this.log = log;
        this.peers = peers;
        this.shown = shown;
    }

    /** Whether the piece with this header has expired at a site. */
    public static boolean isExpired(ClusterState state, ChunkId header, Site site) {
        return state.expiries().stream().anyMatch(e -> e.header().equals(header) && e.isAt(site));
    }

    /** Whether a site's catalog may accept a row without its piece, because the piece has expired. */
    public static boolean isListedWithout(
            ClusterState state, ChunkId header, Site site, String role) {
        return role.equals("STANDBY") && isExpired(state, header, site)
                // A piece that only the passive site has: its tombstone is written here.
                || role.equals("ACTIVE")
                        && state.expiries().stream()
                                .anyMatch(e ->
                                        e.header().equals(header)
                                                && e.isEverywhere()
                                                && !e.isUnlisted());
    }

    /** Finds which pieces a site's stores currently hold completely. An unreachable store holds none. */
    interface Stores {
        Set<UUID> holding(StateQueries lookup, Site site, List<CatalogRow> rows)
                throws InterruptedException;
    }

    // Expiry by policy

    /**
     * Returns the key of a backup's retention series: the client's backups of the same sources. Incomplete and imported backups
     * form separate series, so that they displace no regular backup.
     */
    static String series(CatalogRecord record) {
        boolean whole =
                JobRecord.isWhole(record) && !record.optional().containsKey(JobRecord.LEFT_OUT);
        boolean imported = record.optional().containsKey(CatalogRecord.IMPORTED);
        return record.client()
                + (imported ? " imported" : "")
                + (whole ? " " : " in part ")
                + (imported
                        ? CatalogRecord.importSeries(
                                record.piece(), record.dataPiece(), record.optional())
                        : record.optional()
                                .getOrDefault(CatalogRecord.SOURCES, record.dataPiece()));
    }

    /** A catalog row with its retention verdict for each site. */
    record Decisions(CatalogRow row, SiteRetentionPlan.Verdict verdict) {}

    /** Evaluates retention for all pieces in the active catalogs. A piece that only one site would keep is first verified there. */
    List<Decisions> rule(StateQueries lookup, long nowMicros, boolean clockTrusted, Stores stores)
            throws InterruptedException {
        return rule(
                lookup,
                CatalogResponses.pieces(peers, lookup).whole(),
                nowMicros,
                clockTrusted,
                stores);
    }

    private List<Decisions> rule(
            StateQueries lookup,
            List<CatalogPiece> catalogued,
            long nowMicros,
            boolean clockTrusted,
            Stores stores)
            throws InterruptedException {
        Map<UUID, CatalogRow> rows = new HashMap<>();
        List<SiteRetentionPlan.Piece> pieces = new ArrayList<>();
        Map<UUID, StateQueries.SiteRetention> policies = new HashMap<>();
        Set<UUID> lost = lookup.state().lostPieces();
        RetentionGrouping counting =
                new RetentionGrouping(
                        lookup, catalogued.stream().map(piece -> piece.row().record()).toList());
        for (CatalogPiece piece : catalogued) {
            CatalogRecord record = piece.row().record();
            rows.put(piece.row().piece(), piece.row());
            StateQueries.SiteRetention keeping =
                    policies.computeIfAbsent(record.client(), lookup::keeping);
            pieces.add(
                    new SiteRetentionPlan.Piece(
                            record.piece(),
                            counting.series(record),
                            RetentionGrouping.timeMicros(record),
                            keeping.local(),
                            keeping.dr(),
                            keeping.drMayGoFirst(),
                            lookup.state().holdOn(record.piece(), record.client()).isPresent(),
                            jobOf(record).filter(lost::contains).isEmpty(),
                            jobOf(record).filter(id -> isProtected(lookup, id)).isPresent(),
                            expiredAt(lookup.state().expiry(record.piece())),
                            counting.of(record)));
        }
        SiteRetentionPlan plan =
                plan(
                        pieces,
                        nowMicros,
                        clockTrusted,
                        lookup.state().epoch().site(),
                        (site, alone) ->
                                stores.holding(
                                        lookup,
                                        site,
                                        alone.stream()
                                                .map(id ->
                                                        java.util.Objects.requireNonNull(
                                                                rows.get(id)))
                                                .toList()));
        Map<UUID, Long> changed = new HashMap<>();
        return plan.verdicts().stream()
                .map(v -> {
                    CatalogRow row = java.util.Objects.requireNonNull(rows.get(v.piece().id()));
                    long since =
                            changed.computeIfAbsent(row.record().client(), lookup::ruledMicros);
                    return new Decisions(
                            row,
                            PostRecoveryExpiryPause.waiting(lookup.state(), delay, nowMicros, v)
                                    .orElseGet(() ->
                                            ExpiryPostponement.apply(
                                                    row.record(),
                                                    counting.marksOf(row.record()),
                                                    v,
                                                    since,
                                                    delay,
                                                    nowMicros)));
                })
                .toList();
    }

    /** Returns when a backup's lock ends by the leader's clock; 0 without a lock. Each store also enforces the lock itself. */
    static long lockedUntil(CatalogRecord record) {
        Duration lock = PolicyResource.lock(record.optional());
        return lock.isZero() ? 0 : record.backupTimeMicros() + micros(lock);
    }

    private long nowMicros() {
        return ChronoUnit.MICROS.between(Instant.EPOCH, clock.instant());
    }

    private static long micros(Duration duration) {
        return duration.toMillis() * 1_000;
    }

    /** Finds which of the given pieces a site's stores hold completely. */
    interface Proofs {
        Set<UUID> holding(Site site, List<UUID> pieces) throws InterruptedException;
    }

    /**
     * Plans until every piece that only one site would keep is verified there. A missing piece displaces no other, which may
     * leave further pieces to verify.
     */
    static SiteRetentionPlan plan(
            List<SiteRetentionPlan.Piece> pieces,
            long nowMicros,
            boolean clockTrusted,
            Site active,
            Proofs proofs)
            throws InterruptedException {
        List<SiteRetentionPlan.Piece> known = new ArrayList<>(pieces);
        Map<Site, Set<UUID>> asked = new EnumMap<>(Site.class);
        while (true) {
            SiteRetentionPlan plan = SiteRetentionPlan.of(known, nowMicros, clockTrusted, active);
            Set<UUID> lacking = new HashSet<>();
            for (Site site : List.of(Site.LOCAL, Site.DR)) {
                Set<UUID> before = asked.computeIfAbsent(site, _ -> new HashSet<>());
                List<UUID> alone =
                        plan.verdicts().stream()
                                .filter(v ->
                                        !v.expires().isEmpty() && v.keeps().equals(Set.of(site)))
                                .map(v -> v.piece().id())
                                .filter(before::add)
                                .toList();
                if (!alone.isEmpty()) {
                    lacking.addAll(alone);
                    lacking.removeAll(proofs.holding(site, alone));
                }
            }
            if (lacking.isEmpty()) {
                return plan;
            }
            known.replaceAll(p -> lacking.contains(p.id()) ? p.withProven(false) : p);
        }
    }

    /** Whether a job's piece is DR_PROTECTED. True for a dropped job, for which only the check of the stores applies. */
    private boolean isProtected(StateQueries lookup, UUID job) {
        return lookup.state().job(job).map(shown::test).orElse(true);
    }

    private static Set<Site> expiredAt(Optional<ExpiredPiece> expiry) {
        return expiry.map(e -> e.onlyAt().map(Set::of).orElseGet(() -> Set.of(Site.LOCAL, Site.DR)))
                .orElseGet(Set::of);
    }

    static Optional<UUID> jobOf(CatalogRecord record) {
        return Optional.ofNullable(record.optional().get("job")).flatMap(StateQueries::uuid);
    }

    /** Executes the pending expiries and releases that are due. A piece that has since been put on hold keeps waiting. */
    void endDue(long nowMicros) {
        ClusterState state = log.state();
        Map<String, List<StateCommand.Expiring>> pieces = new TreeMap<>();
        for (PendingExpiry ending : state.endings()) {
            if (UndeletePeriod.isOne(ending)
                    || Math.max(ending.dueMicros(), PostRecoveryExpiryPause.until(state, delay))
                            > nowMicros) {
                continue;
            }
            if (ending.piece().isEmpty()) {
                log.submit(
                        new StateCommand.HoldRelease(ending.id(), ending.who(), ending.reason()));
            } else if (state.holdOn(ending.id(), ending.piece().get().client()).isEmpty()) {
                pieces.computeIfAbsent(ending.who(), _ -> new ArrayList<>())
                        .add(ending.piece().get());
            }
        }
        pieces.forEach((who, all) ->
                submit(OrphanPieceFinder.stillToEnd(log, peers, all), who, Optional.empty()));
    }

    /**
     * Expires the backups that their policies no longer keep.
     *
     * @return how many expired, at one site or both
     */
    int expireDue(long nowMicros, boolean clockTrusted, Stores stores) throws InterruptedException {
        OrphanCatalogRowAdopter.adoptPassive(log, peers);
        int count = 0;
        // Skipping an unreachable catalog is safe: unseen pieces displace none, so retention keeps
        // more.
        var parts = CatalogResponses.piecesInParts(peers, StateQueries.in(log.state()), 20_000);
        while (parts.hasNext()) {
            count += expireDue(parts.next(), nowMicros, clockTrusted, stores);
        }
        return count;
    }

    private int expireDue(
            List<CatalogPiece> seen, long nowMicros, boolean clockTrusted, Stores stores)
            throws InterruptedException {
        StateQueries lookup = StateQueries.in(log.state());
        Map<Optional<Site>, List<StateCommand.Expiring>> due = new HashMap<>();
        OrphanCatalogRowAdopter.adopt(log, peers, seen);
        List<UUID> kept = new ArrayList<>();
        for (Decisions one : rule(lookup, seen, nowMicros, clockTrusted, stores)) {
            if (!one.verdict().keeps().isEmpty()) {
                kept.add(one.row().piece());
            }
            Set<Site> expires = one.verdict().expires();
            if (!expires.isEmpty()) {
                Optional<Site> onlyAt =
                        one.verdict().keeps().isEmpty()
                                ? Optional.empty()
                                : expires.stream().findFirst();
                String reason = one.verdict().at(expires.iterator().next()).reason();
                due.computeIfAbsent(onlyAt, _ -> new ArrayList<>())
                        .add(expiring(one.row(), reason));
            }
        }
        long room =
                ClusterState.MAX_KEPT_ELSEWHERE
                        - lookup.state().expiries().stream().filter(e -> !e.isEverywhere()).count();
        notice.withdraw(kept);
        int count =
                propose(
                        notice.announce(
                                due.getOrDefault(Optional.<Site>empty(), List.of()), nowMicros),
                        Optional.empty());
        for (Site site : List.of(Site.LOCAL, Site.DR)) {
            List<StateCommand.Expiring> there = due.getOrDefault(Optional.of(site), List.of());
            List<StateCommand.Expiring> some = there.subList(0, Math.clamp(room, 0, there.size()));
            if (some.size() < there.size()) {
                LOG.warn(
                        "{} backups stay at site {}: at most {} may be kept by one site alone",
                        there.size() - some.size(),
                        site.word(),
                        ClusterState.MAX_KEPT_ELSEWHERE);
            }
            room -= some.size();
            count += propose(some, Optional.of(site));
        }
        return count;
    }

    private void submit(List<StateCommand.Expiring> due, String who, Optional<Site> onlyAt) {
        for (int from = 0; from < due.size(); from += StateCommand.MAX_EXPIRING) {
            List<StateCommand.Expiring> some =
                    due.subList(from, Math.min(due.size(), from + StateCommand.MAX_EXPIRING));
            log.submit(new StateCommand.Expire(some, who, onlyAt));
        }
    }

    private int propose(List<StateCommand.Expiring> due, Optional<Site> onlyAt) {
        submit(due, "retention", onlyAt);
        if (!due.isEmpty()) {
            LOG.info(
                    "Retention expires {} backups{}",
                    due.size(),
                    onlyAt.map(s -> " at " + s.word()).orElse(""));
        }
        return due.size();
    }

    private static StateCommand.Expiring expiring(CatalogRow row, String reason) {
        return new StateCommand.Expiring(
                row.piece(), row.header(), row.record().client(), jobOf(row.record()), reason);
    }

    RetentionView view(StateQueries lookup, long nowMicros, boolean clockTrusted, Stores stores)
            throws InterruptedException {
        Map<String, Integer> clients = new HashMap<>();
        for (StateQueries.Client client : lookup.clients()) {
            try {
                clients.merge(lookup.policy(client).name(), 1, Integer::sum);
            } catch (ApiException e) {
                LOG.debug("Client {} has no policy: {}", client.id(), e.getMessage());
            }
        }
        return new RetentionView(
                lookup.state().resources(Resource.Type.POLICY).stream()
                        .map(r -> PolicyResource.of(r.resource()))
                        .map(p ->
                                new RetentionView.Policy(
                                        p.name(),
                                        p.retention().toString(),
                                        clients.getOrDefault(p.name(), 0),
                                        p.retentionAt(Site.DR).toString(),
                                        p.drMayExpireFirst()))
                        .toList(),
                rule(lookup, nowMicros, clockTrusted, stores).stream()
                        .map(r ->
                                new RetentionView.Piece(
                                        r.row().piece(),
                                        ClientNames.of(lookup.state(), r.row().record()),
                                        r.row().record().dataPiece(),
                                        Moment.of(r.row().record().backupTimeMicros()),
                                        r.verdict().action().name(),
                                        reason(
                                                ending(lookup.state(), r.row()),
                                                r.verdict().reason()),
                                        sites(r.verdict())))
                        .toList());
    }

    /** Returns a piece's pending expiry; empty while it is on hold. */
    private static Optional<PendingExpiry> ending(ClusterState state, CatalogRow row) {
        return state.ending(row.piece())
                .filter(_ -> state.holdOn(row.piece(), row.record().client()).isEmpty());
    }

    /** Returns the reason to display: a pending expiry takes precedence over the policy's reason. */
    static String reason(Optional<PendingExpiry> ending, String ruled) {
        return ending.map(e ->
                        e.reason()
                                + "; it expires at "
                                + Moment.of(e.dueMicros())
                                + ", unless that is undone")
                .orElse(ruled);
    }

    private static List<RetentionView.AtSite> sites(SiteRetentionPlan.Verdict verdict) {
        return List.of(Site.LOCAL, Site.DR).stream()
                .map(site ->
                        new RetentionView.AtSite(
                                site.word(),
                                verdict.at(site).action().name(),
                                verdict.at(site).reason()))
                .toList();
    }

    // Manual expiry

    public List<ExpiryView> expire(Requests.Expire request) {
        StateQueries lookup = StateQueries.in(log.state());
        String reason = Optional.ofNullable(request.reason()).orElse("");
        List<StateCommand.Expiring> pieces = new ArrayList<>();
        String why = "expired manually" + (reason.isEmpty() ? "" : ": " + reason);
        for (UUID piece : request.pieces()) {
            CatalogRow row = row(lookup, piece);
            if (nowMicros() < lockedUntil(row.record())) {
                throw new ApiException(
                        ApiException.Kind.REFUSED,
                        "Refused to expire backup "
                                + piece
                                + ": it is locked until "
                                + Moment.of(lockedUntil(row.record())),
                        "It cannot be expired before then");
            }
            pieces.add(expiring(row, why));
        }
        String client = request.unlistedOf();
        if (client != null) {
            OrphanPieceFinder.Found found =
                    OrphanPieceFinder.find(peers, lookup, lookup.client(client).id());
            ClusterState state = log.state();
            Stream.concat(
                            OrphanPieceFinder.toEnd(
                                    found.frames(), state, nowMicros(), "unlisted, " + why)
                                    .stream(),
                            OrphanPieceFinder.givenUp(found.elsewhere(), state, nowMicros())
                                    .stream()
                                    .filter(row -> !request.pieces().contains(row.piece()))
                                    .map(row -> expiring(row, "at the passive site alone, " + why)))
                    .limit(Requests.MAX_EXPIRING - pieces.size())
                    .forEach(pieces::add);
        }
        if (pieces.isEmpty()) {
            throw new ApiException(
                    ApiException.Kind.NOT_FOUND,
                    "No store that answers has a backup of client "
                            + client
                            + " that no catalog lists, and that can be expired",
                    "Locked and held backups are kept. Already expired: holdfast undelete. Expire listed ones by id: holdfast backups");
        }
        String who = who(request.operator());
        log.submit(
                delay.isZero()
                        ? new StateCommand.Expire(pieces, who)
                        : new StateCommand.EndLater(
                                pieces, Optional.empty(), nowMicros() + micros(delay), who, why));
        ClusterState now = log.state();
        return pieces.stream()
                .map(StateCommand.Expiring::piece)
                .flatMap(id ->
                        now
                                .ending(id)
                                .map(RetentionService::expiryOf)
                                .or(() -> now.expiry(id).map(RetentionService::view))
                                .stream())
                .toList();
    }

    private static ExpiryView expiryOf(PendingExpiry ending) {
        return new ExpiryView(
                ending.id(), Moment.of(ending.dueMicros()), true, ending.who(), ending.reason());
    }

    // Pending expiries

    public List<EndingView> endings() {
        StateQueries lookup = StateQueries.in(log.state());
        return lookup.state().endings().stream()
                .sorted(Comparator.comparingLong(PendingExpiry::dueMicros))
                .map(e -> view(lookup, e))
                .toList();
    }

    public List<EndingView> takeBack(Requests.TakeBack request) {
        StateQueries before = StateQueries.in(log.state());
        if (request.ids().stream().allMatch(id -> before.state().ending(id).isPresent())) {
            notice.hold(request.ids(), who(request.operator()));
        }
        log.submit(
                new StateCommand.TakeBack(
                        request.ids(),
                        who(request.operator()),
                        Optional.ofNullable(request.reason()).orElse("")));
        return request.ids().stream()
                .flatMap(id -> before.state().ending(id).stream())
                .map(e -> view(before, e))
                .toList();
    }

    private static EndingView view(StateQueries lookup, PendingExpiry ending) {
        Optional<LegalHold> hold =
                lookup.state().holds().stream().filter(h -> h.id().equals(ending.id())).findFirst();
        String what =
                ending.piece()
                        .map(p -> "backup of " + name(lookup, p.client()))
                        .or(() ->
                                hold.flatMap(LegalHold::client)
                                        .map(c -> "hold on client " + name(lookup, c)))
                        .or(() -> hold.flatMap(LegalHold::piece).map(p -> "hold on backup " + p))
                        .orElse("hold");
        return new EndingView(
                ending.id(),
                what,
                Moment.of(ending.timeMicros()),
                Moment.of(ending.dueMicros()),
                ending.who(),
                ending.reason());
    }

    private static String name(StateQueries lookup, UUID client) {
        return lookup.client(client).map(c -> c.view().name()).orElseGet(client::toString);
    }

    private static ExpiryView view(ExpiredPiece expiry) {
        return new ExpiryView(
                expiry.piece(),
                Moment.of(expiry.timeMicros()),
                false,
                expiry.who(),
                expiry.reason());
    }

    /** Finds a piece's row even if it has a tombstone, because its data may have reappeared. */
    private CatalogRow row(StateQueries lookup, UUID piece) {
        CatalogResponses<CatalogPiece> asked = CatalogResponses.piece(peers, lookup, piece);
        if (!asked.found().isEmpty()) {
            return asked.found().getFirst().row();
        }
        var _ = asked.whole(); // throws if a catalog is unreachable, since it may have the row
        List<CatalogPiece> passive =
                CatalogResponses.passive(
                                peers, lookup, catalog -> catalog.get(piece).stream().toList())
                        .found();
        if (!passive.isEmpty()) {
            return passive.getFirst().row();
        }
        throw new ApiException(
                ApiException.Kind.NOT_FOUND,
                "No catalog knows a backup " + piece,
                "See the backups with: holdfast backups. Where a"
                        + " catalog has lost rows: holdfast catalog rebuild --help");
    }

    private static String who(@org.jspecify.annotations.Nullable String operator) {
        return Optional.ofNullable(operator).orElse("operator");
    }

    // Holds

    public List<HoldView> holds() {
        StateQueries lookup = StateQueries.in(log.state());
        return lookup.state().holds().stream().map(h -> view(lookup, h)).toList();
    }

    public HoldView hold(Requests.Hold request, UUID id) {
        if ((request.piece() == null) == (request.client() == null)) {
            throw new ApiException(
                    ApiException.Kind.USAGE,
                    "A hold needs either a backup or a client",
                    "See: holdfast hold add --help");
        }
        StateQueries lookup = StateQueries.in(log.state());
        Optional<UUID> piece = Optional.ofNullable(request.piece());
        piece.ifPresent(p -> {
            var _ = row(lookup, p);
        });
        Optional<UUID> client =
                Optional.ofNullable(request.client())
                        .map(lookup::client)
                        .map(StateQueries.Client::id);
        log.submit(
                new StateCommand.HoldAdd(
                        id,
                        piece,
                        client,
                        who(request.operator()),
                        Optional.ofNullable(request.reason()).orElse("")));
        StateQueries now = StateQueries.in(log.state());
        return now.state().holds().stream()
                .filter(h -> h.id().equals(id))
                .findFirst()
                .map(h -> view(now, h))
                .orElseThrow(() -> noHold(id));
    }

    public HoldView release(Requests.Release request) {
        String who = who(request.operator());
        String reason = Optional.ofNullable(request.reason()).orElse("");
        StateQueries before = StateQueries.in(log.state());
        log.submit(
                delay.isZero()
                        ? new StateCommand.HoldRelease(request.hold(), who, reason)
                        : new StateCommand.EndLater(
                                List.of(),
                                Optional.of(request.hold()),
                                nowMicros() + micros(delay),
                                who,
                                reason));
        return find(StateQueries.in(log.state()), request.hold())
                .or(() -> find(before, request.hold()))
                .orElseThrow(() -> noHold(request.hold()));
    }

    private static Optional<HoldView> find(StateQueries lookup, UUID hold) {
        return lookup.state().holds().stream()
                .filter(h -> h.id().equals(hold))
                .findFirst()
                .map(h -> view(lookup, h));
    }

    private static ApiException noHold(UUID id) {
        return new ApiException(
                ApiException.Kind.NOT_FOUND,
                "There is no hold " + id,
                "See the holds with: holdfast hold list");
    }

    private static HoldView view(StateQueries lookup, LegalHold hold) {
        return new HoldView(
                hold.id(),
                hold.piece().orElse(null),
                hold.client().orElse(null),
                hold.client().flatMap(lookup::client).map(c -> c.view().name()).orElse(null),
                Moment.of(hold.timeMicros()),
                lookup.state().ending(hold.id()).map(e -> Moment.of(e.dueMicros())).orElse(null),
                hold.who(),
                hold.reason());
    }
}
