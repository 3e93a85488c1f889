package io.holdfast.node.retention;

import com.google.common.collect.Lists;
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
import io.holdfast.node.state.ApiErrors;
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
import io.holdfast.standard.Micros;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.storage.service.GcService;
import io.holdfast.transport.wire.WireCodec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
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
    private static final int MAX_NAMED_CLIENTS = 5;

    /** Older observations are not reported, because another node may lead by now. */
    private static final Duration OBSERVATION_TTL = Duration.ofHours(1);

    private static final Duration ACK_TIMEOUT = Duration.ofSeconds(5);

    private final RaftClusterStateStore stateStore;
    private final PeerMonitor peerMonitor;
    private final RetentionService retention;
    private final LegalHoldService holds;
    private final TombstoneWriter tombstones;
    private final StoreGcClients gcClients;
    private final Site site;
    private final String nodeId;
    private final ClockJumpDetector clockJumpDetector;
    private volatile boolean wasClockTrusted;
    private final Duration interval;
    private final GcPreconditions preconditions;
    private final GcReporter reporter;
    private final Map<UUID, Long> absentSinceMicros = new HashMap<>();
    private final OutageTracker outages = new OutageTracker("storage");
    private long lastRetentionMicros;
    private List<Number> lastRetentionTriggers = List.of();
    private volatile Waits blockedDeletions = new Waits(0, List.of());

    private record Due(Endpoint name, GcScheduler.Step step) {}

    private record Waits(long atMicros, List<Fact> facts) {}

    public GcCoordinator(
            String nodeId,
            Site site,
            RaftClusterStateStore stateStore,
            PeerMonitor peerMonitor,
            NodeRpcClients rpcClients,
            Predicate<JobRecord> isShownProtected,
            Duration interval,
            Duration undeleteDelay,
            Duration grace,
            ClockJumpDetector clockJumpDetector,
            java.time.InstantSource clock) {
        this.nodeId = nodeId;
        this.clockJumpDetector = clockJumpDetector;
        this.stateStore = stateStore;
        this.peerMonitor = peerMonitor;
        this.retention = new RetentionService(
                stateStore,
                rpcClients,
                isShownProtected,
                undeleteDelay,
                grace.compareTo(undeleteDelay) < 0 ? grace : undeleteDelay,
                clock);
        this.holds = new LegalHoldService(stateStore, retention, undeleteDelay, clock);
        this.tombstones = new TombstoneWriter(stateStore, rpcClients);
        this.gcClients = new StoreGcClients(nodeId, stateStore, rpcClients, clock);
        this.site = site;
        this.interval = interval;
        this.preconditions = new GcPreconditions(site, peerMonitor, gcClients, undeleteDelay);
        this.reporter = new GcReporter(stateStore, rpcClients, tombstones, gcClients, preconditions);
    }

    public RetentionService retentionService() {
        return retention;
    }

    public LegalHoldService holdService() {
        return holds;
    }

    // Rounds

    /** Runs the expiries and GC steps that are due. */
    public void runOnce() {
        try {
            var _ = runCycle(false);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ApiException e) {
            LOG.info("Garbage collection is postponed: {}", e.getMessage());
        }
    }

    /** Returns the last known problems: unreachable storages, failed or blocked deletion, and a clock jump. */
    public List<Fact> facts() {
        List<Fact> facts = new ArrayList<>(outages.facts());
        facts.addAll(failures(stateStore.state().gcRuns(), stateStore.state().epoch()));
        Duration pause = clockJumpDetector.remainingPause();
        if (!pause.isZero()) {
            facts.add(new Fact.ClockJumped(nodeId, Micros.of(pause)));
        }
        Waits now = blockedDeletions;
        if (gcClients.nowMicros() - now.atMicros() < Micros.of(OBSERVATION_TTL)) {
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
                .<Fact>map(r -> new Fact.CollectionFailed(r.storage(), r.site(), String.join("; ", r.reasons())))
                .toList();
    }

    private static List<Fact> findBlockedDeletions(StateQueries queries, List<Response> responses) {
        List<Fact> facts = new ArrayList<>();
        for (Response one : responses) {
            if (!one.reachable()) {
                continue;
            }
            CollectorStatusReply status = one.status().orElseThrow();
            status.getRunsList().stream()
                    .filter(run -> run.getSessions() > 0)
                    .mapToLong(FossilRun::getMadeMicros)
                    .min()
                    .ifPresent(made -> facts.add(new Fact.Undeletable(
                            one.store().recordedAddress().toString(),
                            one.store().site(),
                            made + status.getGraceMillis() * 1_000,
                            blockingClients(queries, status, made))));
        }
        return facts;
    }

    private static List<String> blockingClients(StateQueries queries, CollectorStatusReply status, long beforeMicros) {
        return WireCodec.uuids(status.getJobs(), GcService.MAX_IDS).stream()
                .flatMap(id -> queries.state().job(id).stream())
                .filter(job -> job.openedMicros() < beforeMicros)
                .flatMap(job -> queries.client(job.client()).stream())
                .map(client -> client.name())
                .distinct()
                .sorted()
                .limit(MAX_NAMED_CLIENTS)
                .toList();
    }

    /** Runs expiry, mark and sweep immediately, whether or not they are due. */
    public GcView collectNow() {
        try {
            return view(runCycle(true));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw ApiException.unknown("Interrupted during garbage collection", "See: holdfast gc status");
        }
    }

    private synchronized List<Response> runCycle(boolean force) throws InterruptedException {
        List<ExpiredPiece> ending = SurvivingCopyProof.expiredEverywhere(stateStore.state());
        List<Response> responses = queryStores(headers(ending));
        Map<Endpoint, Site> silent = new LinkedHashMap<>();
        responses.stream()
                .filter(s -> !s.reachable())
                .forEach(s -> silent.put(s.store().endpoint(), s.store().site()));
        outages.update(silent, gcClients.nowMicros());
        expireDue(force, responses);
        StateQueries queries = stateStore.queries();
        List<ExpiredPiece> expiries = queries.state().expiries();
        if (!areExpiriesIrreversible(queries.state())) {
            LOG.debug("Expiries wait for the other site");
            return responses;
        }
        tombstones.writeTombstones(queries, expiries);
        dropCompletedExpiries(queries, responses, ending);
        OptionalLong skew = preconditions.clockSkewMillis(queries.state(), responses);
        blockedDeletions = new Waits(gcClients.nowMicros(), findBlockedDeletions(queries, responses));
        // Pool members that are due for the same step run it together, as one task.
        Map<Due, List<StoreGcClients.Store>> due = new LinkedHashMap<>();
        for (Response store : responses) {
            if (store.reachable()) {
                gcClients.endStaleSessions(queries, store);
            }
            if (store.reachable()
                    && skew.isPresent()
                    && clockJumpDetector.remainingPause().isZero()) {
                due.computeIfAbsent(
                                new Due(store.store().name(), nextStep(queries, store, force)), _ -> new ArrayList<>())
                        .add(store.store());
            }
        }
        for (var stores : due.entrySet()) {
            StoreGcDriver.execute(stores.getKey().step(), force, orders(stores.getValue(), skew.orElseThrow()));
        }
        return queryStores(headers(ending));
    }

    private List<Response> queryStores(List<ChunkId> headers) throws InterruptedException {
        return gcClients.queryStatus(StoreGcClients.stores(stateStore.queries()), headers);
    }

    private static List<ChunkId> headers(List<ExpiredPiece> expiries) {
        return expiries.stream().map(ExpiredPiece::header).toList();
    }

    /** Queries all stores for the pieces that only one site keeps, if there are any. */
    private SurvivingCopyProof querySurvivingCopies(StateQueries queries) throws InterruptedException {
        List<ExpiredPiece> kept = SurvivingCopyProof.keptByOneSite(queries.state());
        return new SurvivingCopyProof(queries, kept.isEmpty() ? List.of() : queryStores(headers(kept)), kept);
    }

    /** Returns the pieces among {@code rows} that their stores at a site hold. An abandoned site holds nothing. */
    private Set<UUID> piecesStoredAt(StateQueries queries, Site at, List<CatalogRow> rows) throws InterruptedException {
        Set<UUID> held = new HashSet<>();
        if (queries.state().isAbandoned(at)) {
            return held;
        }
        for (List<CatalogRow> some : Lists.partition(rows, GcService.MAX_IDS)) {
            List<Optional<Endpoint>> stores = some.stream()
                    .map(row -> queries.storageAt(row.record(), at))
                    .toList();
            List<Response> responses =
                    queryStores(some.stream().map(CatalogRow::header).toList());
            for (Endpoint name :
                    stores.stream().flatMap(Optional::stream).distinct().toList()) {
                StoreGcClients.completeAtAll(responses, name).stream()
                        .filter(i -> stores.get(i).equals(Optional.of(name)))
                        .forEach(i -> held.add(some.get(i).piece()));
            }
        }
        return held;
    }

    /** Whether the clocks were trusted in the last round, and the cluster state lacks no hold. */
    public boolean mayExpire() {
        return wasClockTrusted && clockJumpDetector.remainingPause().isZero() && !retention.isPaused();
    }

    /** Clocks are trusted only while every store's is known to agree with ours, and ours has not jumped. */
    private boolean isClockTrusted(List<Response> responses) {
        OptionalLong skew = preconditions.clockSkewMillis(stateStore.state(), responses);
        return clockJumpDetector.remainingPause().isZero()
                && skew.isPresent()
                && skew.getAsLong() < StoreGcClients.MAX_SKEW.toMillis();
    }

    private void expireDue(boolean force, List<Response> responses) throws InterruptedException {
        long time = gcClients.nowMicros();
        // A change of either can unblock sweeps, so the cluster state must first adopt what the
        // catalogs list.
        List<Number> triggers = List.of(
                stateStore.state().resources(Resource.Type.REVOCATION).size(),
                stateStore.state().forcedFailoverMicros());
        boolean trusted = isClockTrusted(responses);
        wasClockTrusted = trusted;
        boolean isNews = trusted && !triggers.equals(lastRetentionTriggers);
        if (!force && !isNews && Math.abs(time - lastRetentionMicros) < Micros.of(interval)) {
            return;
        }
        lastRetentionMicros = time;
        if (trusted) {
            lastRetentionTriggers = triggers;
            retention.executePendingExpiries(time);
            var _ = retention.expireDue(time, true, this::piecesStoredAt);
        } else {
            LOG.info("Nothing expires: the clock has jumped, or those of the stores are not known to agree");
        }
    }

    /** Whether this state's expiries would survive a forced failover. Waits briefly for the other site's acknowledgement. */
    private boolean areExpiriesIrreversible(ClusterState state) throws InterruptedException {
        // Every expiry of the state is at or before this index.
        long index = stateStore.appliedIndex();
        return state.expiries().isEmpty()
                || preconditions.abandonedSite(state).isPresent()
                || preconditions.hasNoOtherSite(state)
                || stateStore.awaitProtected(index, ACK_TIMEOUT);
    }

    private GcScheduler.Step nextStep(StateQueries queries, Response response, boolean force) {
        CollectorStatusReply status = response.status().orElseThrow();
        StoreGcClients.Store store = response.store();
        ClusterState state = queries.state();
        boolean frozen = !GcPreconditions.freezeReasons(preconditions.standing(queries, store), status)
                .isEmpty();
        boolean needsProof = SurvivingCopyProof.isNeededAt(state, store.site());
        GcScheduler.Step step = force && status.getWorking().isEmpty()
                ? GcScheduler.Step.MARK
                : GcScheduler.nextStep(
                        gcClients.nowMicros(),
                        !status.getWorking().isEmpty(),
                        frozen && needsProof,
                        marks(status, state.epoch()),
                        Duration.ofMillis(status.getGraceMillis()),
                        interval,
                        lastAttemptMicros(state, store, GcRun.Work.MARK),
                        lastAttemptMicros(state, store, needsProof));
        if (frozen && needsProof && !GcScheduler.canMarkAgain(status.getRunsCount())) {
            return GcScheduler.Step.NOTHING;
        }
        return step != GcScheduler.Step.SWEEP || force || !frozen ? step : GcScheduler.Step.NOTHING;
    }

    /** @param stores must share one storage name and site, so that the same facts apply to all */
    private StoreGcDriver.Orders orders(List<StoreGcClients.Store> stores, long skewMillis) {
        StoreGcClients.Store store = stores.getFirst();
        return new StoreGcDriver.Orders() {
            // After a mark, only the stores at which it succeeded.
            private List<StoreGcClients.Store> toSweep = stores;

            @Override
            public Optional<StoreGcDriver.Known> gatherInputs() throws InterruptedException {
                StateQueries now = stateStore.queries();
                return SurvivingCopyProof.isNeededAt(now.state(), store.site())
                        ? inputsWithProof(now, store)
                        : Optional.of(toInputs(new SurvivingCopyProof(now, List.of(), List.of()), store, skewMillis));
            }

            @Override
            public boolean mark(StoreGcDriver.Known known) throws InterruptedException {
                toSweep = gcClients.mark(stores, known.skewMillis(), known.expired());
                return !toSweep.isEmpty();
            }

            @Override
            public void sweep(StoreGcDriver.Known known) throws InterruptedException {
                gcClients.sweep(toSweep, known.skewMillis(), known.standing());
            }
        };
    }

    /** Gathers fresh proof of the pieces that the other site keeps; empty while the expiries are still reversible. */
    private Optional<StoreGcDriver.Known> inputsWithProof(StateQueries queries, StoreGcClients.Store store)
            throws InterruptedException {
        if (!areExpiriesIrreversible(queries.state())) {
            return Optional.empty();
        }
        SurvivingCopyProof proof = querySurvivingCopies(queries);
        OptionalLong skew = preconditions.clockSkewMillis(queries.state(), proof.responses());
        return skew.isEmpty() ? Optional.empty() : Optional.of(toInputs(proof, store, skew.getAsLong()));
    }

    private StoreGcDriver.Known toInputs(SurvivingCopyProof proof, StoreGcClients.Store store, long skewMillis) {
        return proof.toInputs(
                store,
                piece -> tombstones.hasTombstone(store.site(), piece),
                skewMillis,
                preconditions.standing(proof.queries(), store));
    }

    private static List<GcScheduler.Fossils> marks(CollectorStatusReply status, Epoch epoch) {
        return status.getRunsList().stream()
                .filter(r -> r.getEpoch() == epoch.encoded())
                .map(r -> new GcScheduler.Fossils(r.getMadeMicros(), r.getSessions(), r.getConfirmedBy() != 0))
                .toList();
    }

    private static Optional<Long> lastAttemptMicros(ClusterState state, StoreGcClients.Store store, GcRun.Work work) {
        return runs(state, store, work).map(GcRun::beganMicros).max(Long::compare);
    }

    /**
     * Returns when the last unsuccessful sweep was attempted.
     *
     * @param needsMark whether a mark precedes each sweep; an unsuccessful newest mark then counts as an attempt
     */
    private static Optional<Long> lastAttemptMicros(ClusterState state, StoreGcClients.Store store, boolean needsMark) {
        Stream<GcRun> marks = runs(state, store, GcRun.Work.MARK)
                .max(Comparator.comparingLong(GcRun::beganMicros))
                .filter(_ -> needsMark)
                .stream();
        return Stream.concat(marks, runs(state, store, GcRun.Work.SWEEP))
                .filter(r -> !r.outcome().equals("DONE"))
                .map(GcRun::beganMicros)
                .max(Long::compare);
    }

    private static Stream<GcRun> runs(ClusterState state, StoreGcClients.Store store, GcRun.Work work) {
        return state.gcRuns().stream()
                .filter(r -> r.storage().equals(store.recordedAddress())
                        && r.site() == store.site()
                        && r.work() == work
                        && r.epoch().equals(state.epoch()));
    }

    /** Drops the expiries whose pieces have been absent from all stores for the grace period. */
    private void dropCompletedExpiries(StateQueries queries, List<Response> responses, List<ExpiredPiece> expiries) {
        if (queries.state().abandonedSite().isPresent()
                || expiries.isEmpty()
                || !responses.stream().allMatch(Response::reachable)) {
            return;
        }
        long now = gcClients.nowMicros();
        long grace = responses.stream()
                        .mapToLong(s -> s.status().orElseThrow().getGraceMillis())
                        .max()
                        .orElse(0)
                * 1_000;
        List<UUID> gone = new ArrayList<>();
        List<BitSet> held = responses.stream().map(Response::heldPieces).toList();
        for (int i = 0; i < expiries.size(); i++) {
            UUID piece = expiries.get(i).piece();
            int at = i;
            boolean absent = expiries.get(i).isExpiredEverywhere()
                    && held.stream().noneMatch(h -> h.get(at))
                    && tombstones.hasTombstone(Site.LOCAL, piece)
                    && (queries.state().hasOneSite() || tombstones.hasTombstone(Site.DR, piece));
            if (!absent) {
                absentSinceMicros.remove(piece);
            } else if (now - absentSinceMicros.computeIfAbsent(piece, _ -> now) > grace) {
                gone.add(piece);
            }
        }
        List<UUID> some = gone.subList(0, Math.min(gone.size(), StateCommand.MAX_EXPIRING_PIECES));
        if (!some.isEmpty()) {
            stateStore.submit(new StateCommand.ExpirySettled(some));
            some.forEach(absentSinceMicros::remove);
            tombstones.forget(some);
        }
    }

    // Operator commands

    /** Queries the stores and returns the status of garbage collection. */
    public GcView view() {
        try {
            return view(queryStores(List.of()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw ApiException.unavailable("Interrupted", "See: holdfast gc status");
        }
    }

    private GcView view(List<Response> responses) throws InterruptedException {
        return reporter.view(
                responses,
                querySurvivingCopies(stateStore.queries()),
                !clockJumpDetector.remainingPause().isZero());
    }

    /** Resumes expiry after a clock jump. */
    public GcView confirmClock() {
        clockJumpDetector.confirmClock();
        return view();
    }

    public RetentionView retentionView() {
        return retentionView(stateStore.state(), Duration.ZERO);
    }

    /** Previews what retention would decide for the given state after {@code ahead}, if nothing else changed. */
    public RetentionView retentionView(ClusterState state, Duration ahead) {
        try {
            return retention.view(
                    StateQueries.of(state),
                    gcClients.nowMicros() + Micros.of(ahead),
                    isClockTrusted(queryStores(List.of())),
                    this::piecesStoredAt);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw ApiException.unavailable("Interrupted", "See: holdfast retention show");
        }
    }

    public GcView abandonSite(Requests.Abandon request) {
        Site lost = ApiErrors.parse(() -> Site.ofWord(request.site()), "");
        boolean answers = peerMonitor.membersAt(lost).stream().anyMatch(PeerMonitor.PeerStatus::reachable);
        if (answers && lost != site) {
            throw ApiErrors.refusedIn(
                    stateStore.state().epoch(),
                    null,
                    "Refused to abandon site " + lost.word() + ": a node of it answers",
                    "Only a site that is permanently lost is abandoned; see: holdfast status");
        }
        stateStore.submit(new StateCommand.AbandonSite(
                lost,
                Optional.ofNullable(request.operator()).orElse("operator"),
                Optional.ofNullable(request.reason()).orElse("")));
        return view();
    }

    // Dry run

    /** Explains for each store what garbage collection would keep or delete, and why. */
    public GcPlanView plan() {
        try {
            List<Response> responses = queryStores(List.of());
            StateQueries queries = stateStore.queries();
            SurvivingCopyProof proof = querySurvivingCopies(queries);
            boolean irreversible = areExpiriesIrreversible(queries.state());
            if (irreversible) {
                tombstones.refresh(queries, queries.state().expiries());
            }
            OptionalLong skew = preconditions.clockSkewMillis(queries.state(), responses);
            List<RetentionService.Decisions> decisions =
                    retention.evaluate(queries, gcClients.nowMicros(), isClockTrusted(responses), this::piecesStoredAt);
            List<GcPlanView.Store> stores = new ArrayList<>();
            for (Response store : responses) {
                stores.add(reporter.plan(queries, store, proof, decisions, irreversible, skew.orElse(0)));
            }
            return new GcPlanView(stores);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw ApiException.unavailable("Interrupted", "Try again: holdfast gc --dry-run");
        }
    }
}
