package io.holdfast.node.retention;

import io.holdfast.agent.proto.v1.CollectorStatusReply;
import io.holdfast.agent.proto.v1.FossilRun;
import io.holdfast.catalog.CatalogRow;
import io.holdfast.chunk.ChunkId;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.GcPlanView;
import io.holdfast.node.api.GcView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.RetentionView;
import io.holdfast.node.health.HealthChecks.Fact;
import io.holdfast.node.site.PeerMonitor;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.stores.OutageTracker;
import io.holdfast.node.stores.StoreGcClients;
import io.holdfast.node.stores.StoreGcClients.Response;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.ExpiredPiece;
import io.holdfast.replication.state.GcRun;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.storage.service.GcService;
import io.holdfast.transport.wire.WireCodec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drives deletion on the active leader: expiries, then tombstones once the other site has acknowledged, then each store's mark and
 * sweep. Cluster-wide blockers are reported here; each store reports its own.
 */
public final class GcCoordinator {
    private static final Logger LOG = LoggerFactory.getLogger(GcCoordinator.class);
    private static final int MAX_NAMED = 5;

    /** Older observations are not reported, because another node may lead by now. */
    private static final Duration SEEN = Duration.ofHours(1);

    private static final Duration ACKNOWLEDGED = Duration.ofSeconds(5);

    private final RaftClusterStateStore log;
    private final PeerMonitor watch;
    private final RetentionService retention;
    private final TombstoneWriter tombstones;
    private final StoreGcClients collectors;
    private final Site site;
    private final String self;
    private final ClockJumpDetector guard;
    private final Duration every;
    private final GcPreconditions standings;
    private final GcReporter report;
    private final Map<UUID, Long> absentSince = new HashMap<>();
    private final OutageTracker outages = new OutageTracker("storage");
    private long lastRetention;
    private List<Number> lastWaited = List.of();
    private volatile Waits waits = new Waits(0, List.of());

    private record Due(Endpoint name, GcScheduler.Step step) {}

    private record Waits(long atMicros, List<Fact> facts) {}

    public GcCoordinator(
            String self,
            Site site,
            RaftClusterStateStore log,
            PeerMonitor watch,
            NodeRpcClients peers,
            Predicate<JobRecord> shown,
            Duration every,
            Duration delay,
            Duration grace,
            ClockJumpDetector guard,
            java.time.InstantSource clock) {
        this.self = self;
        this.guard = guard;
        this.log = log;
        this.watch = watch;
        this.retention =
                new RetentionService(
                        log,
                        peers,
                        shown,
                        delay,
                        grace.compareTo(delay) < 0 ? grace : delay,
                        clock);
        this.tombstones = new TombstoneWriter(log, peers);
        this.collectors = new StoreGcClients(self, log, peers, clock);
        this.site = site;
        this.every = every;
        this.standings = new GcPreconditions(site, watch, collectors, delay);
        this.report = new GcReporter(log, peers, tombstones, collectors, standings);
    }

    public RetentionService lifetimes() {
        return retention;
    }

    // Rounds

    /** Runs the expiries and GC steps that are due. */
    public void round() {
        try {
            var _ = work(false);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ApiException e) {
            LOG.info("Garbage collection is postponed: {}", e.getMessage());
        }
    }

    /** Returns the last known problems: unreachable storages, failed or blocked deletion, and a clock jump. */
    public List<Fact> facts() {
        List<Fact> facts = new ArrayList<>(outages.facts());
        facts.addAll(failures(log.state().gcRuns(), log.state().epoch()));
        Duration pause = guard.pause();
        if (!pause.isZero()) {
            facts.add(new Fact.ClockJumped(self, micros(pause)));
        }
        Waits now = waits;
        if (collectors.nowMicros() - now.atMicros() < micros(SEEN)) {
            facts.addAll(now.facts());
        }
        return facts;
    }

    /** Returns a fact for each store whose last finished run in this epoch failed. */
    static List<Fact> failures(List<GcRun> runs, Epoch epoch) {
        Map<String, GcRun> newest = new LinkedHashMap<>();
        runs.stream()
                .filter(r ->
                        r.epoch().equals(epoch) && List.of("DONE", "FAILED").contains(r.outcome()))
                .sorted(Comparator.comparingLong(GcRun::beganMicros))
                .forEach(r -> newest.put(r.site() + " " + r.storage(), r));
        return newest.values().stream()
                .filter(r -> r.outcome().equals("FAILED"))
                .<Fact>map(r ->
                        new Fact.CollectionFailed(
                                r.storage(), r.site(), String.join("; ", r.reasons())))
                .toList();
    }

    private static List<Fact> waits(StateQueries lookup, List<Response> seen) {
        List<Fact> facts = new ArrayList<>();
        for (Response one : seen) {
            if (!one.reachable()) {
                continue;
            }
            CollectorStatusReply status = one.status().orElseThrow();
            status.getRunsList().stream()
                    .filter(run -> run.getSessions() > 0)
                    .mapToLong(FossilRun::getMadeMicros)
                    .min()
                    .ifPresent(made ->
                            facts.add(
                                    new Fact.Undeletable(
                                            one.store().recorded().toString(),
                                            one.store().site(),
                                            made + status.getGraceMillis() * 1_000,
                                            clients(lookup, status, made))));
        }
        return facts;
    }

    private static List<String> clients(
            StateQueries lookup, CollectorStatusReply status, long before) {
        return WireCodec.uuids(status.getJobs(), GcService.MAX_IDS).stream()
                .flatMap(id -> lookup.state().job(id).stream())
                .filter(job -> job.openedMicros() < before)
                .flatMap(job -> lookup.client(job.client()).stream())
                .map(client -> client.view().name())
                .distinct()
                .sorted()
                .limit(MAX_NAMED)
                .toList();
    }

    /** Runs expiry, mark and sweep immediately, whether or not they are due. */
    public GcView collect() {
        try {
            return view(work(true));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new ApiException(
                    ApiException.Kind.UNKNOWN,
                    "Interrupted during garbage collection",
                    "See: holdfast gc status");
        }
    }

    private synchronized List<Response> work(boolean now) throws InterruptedException {
        List<ExpiredPiece> ending = SurvivingCopyProof.ending(log.state());
        List<Response> seen = look(headers(ending));
        Map<Endpoint, Site> silent = new LinkedHashMap<>();
        seen.stream()
                .filter(s -> !s.reachable())
                .forEach(s -> silent.put(s.store().endpoint(), s.store().site()));
        outages.round(silent, collectors.nowMicros());
        expireDue(now, seen);
        StateQueries lookup = StateQueries.in(log.state());
        List<ExpiredPiece> expiries = lookup.state().expiries();
        if (!isLasting(lookup.state())) {
            LOG.debug("Expiries wait for the other site");
            return seen;
        }
        tombstones.bury(lookup, expiries);
        settle(lookup, seen, ending);
        OptionalLong skew = standings.skew(lookup.state(), seen);
        waits = new Waits(collectors.nowMicros(), waits(lookup, seen));
        // Pool members that are due for the same step run it together, as one task.
        Map<Due, List<StoreGcClients.Store>> due = new LinkedHashMap<>();
        for (Response store : seen) {
            if (store.reachable()) {
                collectors.endSessions(lookup, store);
            }
            if (store.reachable() && skew.isPresent() && guard.pause().isZero()) {
                due.computeIfAbsent(
                                new Due(store.store().name(), step(lookup, store, now)),
                                _ -> new ArrayList<>())
                        .add(store.store());
            }
        }
        for (var stores : due.entrySet()) {
            StoreGcDriver.give(
                    stores.getKey().step(), now, orders(stores.getValue(), skew.orElseThrow()));
        }
        return look(headers(ending));
    }

    private List<Response> look(List<ChunkId> headers) throws InterruptedException {
        return collectors.look(StoreGcClients.stores(StateQueries.in(log.state())), headers);
    }

    private static List<ChunkId> headers(List<ExpiredPiece> expiries) {
        return expiries.stream().map(ExpiredPiece::header).toList();
    }

    /** Queries all stores for the pieces that only one site keeps, if there are any. */
    private SurvivingCopyProof holdings(StateQueries lookup) throws InterruptedException {
        List<ExpiredPiece> kept = SurvivingCopyProof.kept(lookup.state());
        return new SurvivingCopyProof(
                lookup, kept.isEmpty() ? List.of() : look(headers(kept)), kept);
    }

    /** Returns the pieces among {@code rows} that their stores at a site hold. An abandoned site holds nothing. */
    private Set<UUID> holding(StateQueries lookup, Site at, List<CatalogRow> rows)
            throws InterruptedException {
        Set<UUID> held = new HashSet<>();
        if (lookup.state().isAbandoned(at)) {
            return held;
        }
        for (int from = 0; from < rows.size(); from += GcService.MAX_IDS) {
            List<CatalogRow> some =
                    rows.subList(from, Math.min(rows.size(), from + GcService.MAX_IDS));
            List<Optional<Endpoint>> stores =
                    some.stream()
                            .map(r -> Identifier.parse(r.record().location()))
                            .map(location -> NodeRpcClients.storageAt(lookup, location, at))
                            .toList();
            List<Response> seen = look(some.stream().map(CatalogRow::header).toList());
            for (Endpoint name : stores.stream().flatMap(Optional::stream).distinct().toList()) {
                StoreGcClients.proven(seen, name).stream()
                        .filter(i -> stores.get(i).equals(Optional.of(name)))
                        .forEach(i -> held.add(some.get(i).piece()));
            }
        }
        return held;
    }

    /** Clocks are trusted only while every store's is known to agree with ours, and ours has not jumped. */
    private boolean clockTrusted(List<Response> seen) {
        OptionalLong skew = standings.skew(log.state(), seen);
        return guard.pause().isZero()
                && skew.isPresent()
                && skew.getAsLong() < StoreGcClients.MAX_SKEW.toMillis();
    }

    private void expireDue(boolean now, List<Response> seen) throws InterruptedException {
        long time = collectors.nowMicros();
        // A change of either can unblock sweeps, so the cluster state must first adopt what the
        // catalogs list.
        List<Number> waited =
                List.of(
                        log.state().resources(Resource.Type.REVOCATION).size(),
                        log.state().forcedMicros());
        boolean trusted = clockTrusted(seen);
        boolean isNews = trusted && !waited.equals(lastWaited);
        if (!now && !isNews && Math.abs(time - lastRetention) < micros(every)) {
            return;
        }
        lastRetention = time;
        if (trusted) {
            lastWaited = waited;
            retention.endDue(time);
            var _ = retention.expireDue(time, true, this::holding);
        } else {
            LOG.info(
                    "Nothing expires: the clock has jumped, or those of the stores are not known to agree");
        }
    }

    /** Whether this state's expiries would survive a forced failover. Waits briefly for the other site's acknowledgement. */
    private boolean isLasting(ClusterState state) throws InterruptedException {
        // Every expiry of the state is at or before this index.
        long index = log.appliedIndex();
        return state.expiries().isEmpty()
                || standings.abandoned(state).isPresent()
                || standings.noOtherSite(state)
                || log.awaitProtected(index, ACKNOWLEDGED);
    }

    private GcScheduler.Step step(StateQueries lookup, Response seen, boolean now) {
        CollectorStatusReply status = seen.status().orElseThrow();
        StoreGcClients.Store store = seen.store();
        ClusterState state = lookup.state();
        boolean frozen =
                !GcPreconditions.freezes(standings.standing(lookup, store), status).isEmpty();
        boolean concerned = SurvivingCopyProof.concern(state, store.site());
        GcScheduler.Step step =
                now && status.getWorking().isEmpty()
                        ? GcScheduler.Step.MARK
                        : GcScheduler.next(
                                collectors.nowMicros(),
                                !status.getWorking().isEmpty(),
                                frozen && concerned,
                                marks(status, state.epoch()),
                                Duration.ofMillis(status.getGraceMillis()),
                                every,
                                last(state, store, GcRun.Work.MARK),
                                last(state, store, concerned));
        if (frozen && concerned && !GcScheduler.leavesRoom(status.getRunsCount())) {
            return GcScheduler.Step.NOTHING;
        }
        return step != GcScheduler.Step.SWEEP || now || !frozen ? step : GcScheduler.Step.NOTHING;
    }

    /** @param stores must share one storage name and site, so that the same facts apply to all */
    private StoreGcDriver.Orders orders(List<StoreGcClients.Store> stores, long skew) {
        StoreGcClients.Store store = stores.getFirst();
        return new StoreGcDriver.Orders() {
            // After a mark, only the stores at which it succeeded.
            private List<StoreGcClients.Store> toSweep = stores;

            @Override
            public Optional<StoreGcDriver.Known> ask() throws InterruptedException {
                StateQueries now = StateQueries.in(log.state());
                return SurvivingCopyProof.concern(now.state(), store.site())
                        ? proven(now, store)
                        : Optional.of(
                                known(
                                        new SurvivingCopyProof(now, List.of(), List.of()),
                                        store,
                                        skew));
            }

            @Override
            public boolean mark(StoreGcDriver.Known known) throws InterruptedException {
                toSweep = collectors.mark(stores, known.skewMillis(), known.expired());
                return !toSweep.isEmpty();
            }

            @Override
            public void sweep(StoreGcDriver.Known known) throws InterruptedException {
                collectors.sweep(toSweep, known.skewMillis(), known.standing());
            }
        };
    }

    /** Gathers fresh proof of the pieces that the other site keeps; empty while the expiries are still reversible. */
    private Optional<StoreGcDriver.Known> proven(StateQueries lookup, StoreGcClients.Store store)
            throws InterruptedException {
        if (!isLasting(lookup.state())) {
            return Optional.empty();
        }
        SurvivingCopyProof holdings = holdings(lookup);
        OptionalLong skew = standings.skew(lookup.state(), holdings.seen());
        return skew.isEmpty()
                ? Optional.empty()
                : Optional.of(known(holdings, store, skew.getAsLong()));
    }

    private StoreGcDriver.Known known(
            SurvivingCopyProof holdings, StoreGcClients.Store store, long skew) {
        return holdings.known(
                store,
                piece -> tombstones.isBuried(store.site(), piece),
                skew,
                standings.standing(holdings.lookup(), store));
    }

    private static List<GcScheduler.Fossils> marks(CollectorStatusReply status, Epoch epoch) {
        return status.getRunsList().stream()
                .filter(r -> r.getEpoch() == epoch.encoded())
                .map(r ->
                        new GcScheduler.Fossils(
                                r.getMadeMicros(), r.getSessions(), r.getConfirmedBy() != 0))
                .toList();
    }

    private static Optional<Long> last(
            ClusterState state, StoreGcClients.Store store, GcRun.Work work) {
        return runs(state, store, work).map(GcRun::beganMicros).max(Long::compare);
    }

    /**
     * Returns when the last unsuccessful sweep was attempted.
     *
     * @param needsMark whether a mark precedes each sweep; an unsuccessful newest mark then counts as an attempt
     */
    private static Optional<Long> last(
            ClusterState state, StoreGcClients.Store store, boolean proven) {
        Stream<GcRun> marks =
                runs(state, store, GcRun.Work.MARK)
                        .max(Comparator.comparingLong(GcRun::beganMicros))
                        .filter(_ -> proven)
                        .stream();
        return Stream.concat(marks, runs(state, store, GcRun.Work.SWEEP))
                .filter(r -> !r.outcome().equals("DONE"))
                .map(GcRun::beganMicros)
                .max(Long::compare);
    }

    private static Stream<GcRun> runs(
            ClusterState state, StoreGcClients.Store store, GcRun.Work work) {
        return state.gcRuns().stream()
                .filter(r ->
                        r.storage().equals(store.recorded())
                                && r.site() == store.site()
                                && r.work() == work
                                && r.epoch().equals(state.epoch()));
    }

    /** Drops the expiries whose pieces have been absent from all stores for the grace period. */
    private void settle(StateQueries lookup, List<Response> seen, List<ExpiredPiece> asked) {
        if (lookup.state().abandoned().isPresent()
                || asked.isEmpty()
                || !seen.stream().allMatch(Response::reachable)) {
            return;
        }
        long now = collectors.nowMicros();
        long grace =
                seen.stream()
                                .mapToLong(s -> s.status().orElseThrow().getGraceMillis())
                                .max()
                                .orElse(0)
                        * 1_000;
        List<UUID> gone = new ArrayList<>();
        List<java.util.BitSet> held = seen.stream().map(Response::held).toList();
        for (int i = 0; i < asked.size(); i++) {
            UUID piece = asked.get(i).piece();
            int at = i;
            boolean absent =
                    asked.get(i).isEverywhere()
                            && held.stream().noneMatch(h -> h.get(at))
                            && tombstones.isBuried(Site.LOCAL, piece)
                            && (lookup.state().hasOneSite() || tombstones.isBuried(Site.DR, piece));
            if (!absent) {
                absentSince.remove(piece);
            } else if (now - absentSince.computeIfAbsent(piece, _ -> now) > grace) {
                gone.add(piece);
            }
        }
        List<UUID> some = gone.subList(0, Math.min(gone.size(), StateCommand.MAX_EXPIRING));
        if (!some.isEmpty()) {
            log.submit(new StateCommand.ExpirySettled(some));
            some.forEach(absentSince::remove);
            tombstones.settled(some);
        }
    }

    private static long micros(Duration duration) {
        return duration.toMillis() * 1_000;
    }

    // Operator commands

    /** Queries the stores and returns the status of garbage collection. */
    public GcView view() {
        try {
            return view(look(List.of()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new ApiException(
                    ApiException.Kind.UNAVAILABLE, "Interrupted", "See: holdfast gc status");
        }
    }

    private GcView view(List<Response> seen) throws InterruptedException {
        return report.view(seen, holdings(StateQueries.in(log.state())), !guard.pause().isZero());
    }

    /** Resumes expiry after a clock jump. */
    public GcView confirmClock() {
        guard.confirm();
        return view();
    }

    public RetentionView retention() {
        return retention(log.state(), Duration.ZERO);
    }

    /** Previews what retention would decide for the given state after {@code ahead}, if nothing else changed. */
    public RetentionView retention(ClusterState record, Duration ahead) {
        try {
            return retention.view(
                    StateQueries.in(record),
                    collectors.nowMicros() + micros(ahead),
                    clockTrusted(look(List.of())),
                    this::holding);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new ApiException(
                    ApiException.Kind.UNAVAILABLE, "Interrupted", "See: holdfast retention show");
        }
    }

    public GcView abandon(Requests.Abandon request) {
        Site lost;
        try {
            lost = Site.ofWord(request.site());
        } catch (FormatException e) {
            throw new ApiException(ApiException.Kind.USAGE, String.valueOf(e.getMessage()), "");
        }
        boolean answers = watch.of(lost).stream().anyMatch(PeerMonitor.PeerStatus::reachable);
        if (answers && lost != site) {
            throw new ApiException(
                    ApiException.Kind.REFUSED,
                    "Refused to abandon site " + lost.word() + ": a node of it answers",
                    "Only a site that is permanently lost is abandoned; see: holdfast status",
                    log.state().epoch().toString(),
                    null,
                    null);
        }
        log.submit(
                new StateCommand.AbandonSite(
                        lost,
                        Optional.ofNullable(request.operator()).orElse("operator"),
                        Optional.ofNullable(request.reason()).orElse("")));
        return view();
    }

    // Dry run

    /** Explains for each store what garbage collection would keep or delete, and why. */
    public GcPlanView plan() {
        try {
            List<Response> seen = look(List.of());
            StateQueries lookup = StateQueries.in(log.state());
            SurvivingCopyProof holdings = holdings(lookup);
            boolean lasting = isLasting(lookup.state());
            if (lasting) {
                tombstones.look(lookup, lookup.state().expiries());
            }
            OptionalLong skew = standings.skew(lookup.state(), seen);
            List<RetentionService.Decisions> ruled =
                    retention.rule(
                            lookup, collectors.nowMicros(), clockTrusted(seen), this::holding);
            List<GcPlanView.Store> stores = new ArrayList<>();
            for (Response store : seen) {
                stores.add(report.plan(lookup, store, holdings, ruled, lasting, skew.orElse(0)));
            }
            return new GcPlanView(stores);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new ApiException(
                    ApiException.Kind.UNAVAILABLE,
                    "Interrupted",
                    "Try again: holdfast gc --dry-run");
        }
    }
}
