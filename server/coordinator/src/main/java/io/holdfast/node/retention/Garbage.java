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
import io.holdfast.node.site.PeerWatch;
import io.holdfast.node.state.ClusterLog;
import io.holdfast.node.state.Peers;
import io.holdfast.node.state.RecordView;
import io.holdfast.node.stores.Silences;
import io.holdfast.node.stores.StoreCollectors;
import io.holdfast.node.stores.StoreCollectors.Seen;
import io.holdfast.node.view.Needs.Fact;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.Command;
import io.holdfast.replication.state.Expiry;
import io.holdfast.replication.state.GcRun;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.storage.service.CollectorService;
import io.holdfast.transport.wire.Wire;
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
 * The end of data, as the active leader drives it (DR-PROTOCOL 4.2): retention proposes expiries; once
 * they are acknowledged by the other site, tombstones follow; then every store of every site is marked
 * and swept, each for itself. What the whole cluster waits for is said here, what one store waits for by
 * that store.
 */
public final class Garbage {
    private static final Logger LOG = LoggerFactory.getLogger(Garbage.class);
    private static final int MAX_NAMED = 5;

    /** How long it counts what was seen: another node may lead by now. */
    private static final Duration SEEN = Duration.ofHours(1);

    private static final Duration ACKNOWLEDGED = Duration.ofSeconds(5);

    private final ClusterLog log;
    private final PeerWatch watch;
    private final Lifetimes lifetimes;
    private final Tombstones tombstones;
    private final StoreCollectors collectors;
    private final Site site;
    private final String self;
    private final ClockGuard guard;
    private final Duration every;
    private final GcStandings standings;
    private final GcReport report;
    private final Map<UUID, Long> absentSince = new HashMap<>();
    private final Silences silences = new Silences("storage");
    private long lastRetention;
    private List<Number> lastWaited = List.of();
    private volatile Waits waits = new Waits(0, List.of());

    private record Waits(long atMicros, List<Fact> facts) {}

    public Garbage(
            String self,
            Site site,
            ClusterLog log,
            PeerWatch watch,
            Peers peers,
            Predicate<JobRecord> shown,
            Duration every,
            Duration delay,
            Duration grace,
            ClockGuard guard,
            java.time.InstantSource clock) {
        this.self = self;
        this.guard = guard;
        this.log = log;
        this.watch = watch;
        this.lifetimes =
                new Lifetimes(
                        log,
                        peers,
                        shown,
                        delay,
                        grace.compareTo(delay) < 0 ? grace : delay,
                        clock);
        this.tombstones = new Tombstones(log, peers);
        this.collectors = new StoreCollectors(self, log, peers, clock);
        this.site = site;
        this.every = every;
        this.standings = new GcStandings(site, watch, collectors, delay);
        this.report = new GcReport(log, peers, tombstones, collectors, standings);
    }

    public Lifetimes lifetimes() {
        return lifetimes;
    }

    // ---------------------------------------------------------------- rounds

    /** What is due now. */
    public void round() {
        try {
            var _ = work(false);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ApiException e) {
            LOG.info("The collection goes on later: {}", e.getMessage());
        }
    }

    /** The storages that do not answer, or whose deletion fails or waits for jobs, as they were seen last. */
    public List<Fact> facts() {
        List<Fact> facts = new ArrayList<>(silences.facts());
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

    /** The stores whose newest run that has ended in this epoch has failed. */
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

    private static List<Fact> waits(RecordView lookup, List<Seen> seen) {
        List<Fact> facts = new ArrayList<>();
        for (Seen one : seen) {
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
                                    new Fact.Kept(
                                            one.store().recorded().toString(),
                                            one.store().site(),
                                            made + status.getGraceMillis() * 1_000,
                                            clients(lookup, status, made))));
        }
        return facts;
    }

    private static List<String> clients(
            RecordView lookup, CollectorStatusReply status, long before) {
        return Wire.uuids(status.getJobs(), CollectorService.MAX_IDS).stream()
                .flatMap(id -> lookup.state().job(id).stream())
                .filter(job -> job.openedMicros() < before)
                .flatMap(job -> lookup.client(job.client()).stream())
                .map(client -> client.view().name())
                .distinct()
                .sorted()
                .limit(MAX_NAMED)
                .toList();
    }

    /** Everything now, whether it is due or not. */
    public GcView collect() {
        try {
            return view(work(true));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new ApiException(
                    ApiException.Kind.UNKNOWN,
                    "Interrupted while the stores were collected",
                    "See: holdfast gc status");
        }
    }

    private synchronized List<Seen> work(boolean now) throws InterruptedException {
        List<Expiry> ending = Holdings.ending(log.state());
        List<Seen> seen = look(headers(ending));
        Map<Endpoint, Site> silent = new LinkedHashMap<>();
        seen.stream()
                .filter(s -> !s.reachable())
                .forEach(s -> silent.put(s.store().endpoint(), s.store().site()));
        silences.round(silent, collectors.nowMicros());
        expireDue(now, seen);
        RecordView lookup = RecordView.in(log.state());
        List<Expiry> expiries = lookup.state().expiries();
        if (!isLasting(lookup.state())) {
            LOG.debug("Expiries wait for the other site");
            return seen;
        }
        tombstones.bury(lookup, expiries);
        settle(lookup, seen, ending);
        OptionalLong skew = standings.skew(lookup.state(), seen);
        waits = new Waits(collectors.nowMicros(), waits(lookup, seen));
        for (Seen store : seen) {
            if (store.reachable()) {
                collectors.endSessions(lookup, store);
            }
            if (store.reachable() && skew.isPresent() && guard.pause().isZero()) {
                collect(lookup, store, skew.getAsLong(), now);
            }
        }
        return look(headers(ending));
    }

    private List<Seen> look(List<ChunkId> headers) throws InterruptedException {
        return collectors.look(StoreCollectors.stores(RecordView.in(log.state())), headers);
    }

    private static List<ChunkId> headers(List<Expiry> expiries) {
        return expiries.stream().map(Expiry::header).toList();
    }

    /** Asks all stores now for what one site keeps; nobody when there is nothing of the kind. */
    private Holdings holdings(RecordView lookup) throws InterruptedException {
        List<Expiry> kept = Holdings.kept(lookup.state());
        return new Holdings(lookup, kept.isEmpty() ? List.of() : look(headers(kept)), kept);
    }

    /**
     * Asks the stores of a site for the PIECE frames of rows, each for those that belong to it. A site that was
     * declared lost holds nothing.
     */
    private Set<UUID> holding(RecordView lookup, Site at, List<CatalogRow> rows)
            throws InterruptedException {
        Set<UUID> held = new HashSet<>();
        if (lookup.state().isAbandoned(at)) {
            return held;
        }
        for (int from = 0; from < rows.size(); from += CollectorService.MAX_IDS) {
            List<CatalogRow> some =
                    rows.subList(from, Math.min(rows.size(), from + CollectorService.MAX_IDS));
            List<Optional<Endpoint>> stores =
                    some.stream()
                            .map(r -> Identifier.parse(r.record().location()))
                            .map(location -> Peers.storageAt(lookup, location, at))
                            .toList();
            List<Seen> seen = look(some.stream().map(CatalogRow::header).toList());
            for (Endpoint name : stores.stream().flatMap(Optional::stream).distinct().toList()) {
                StoreCollectors.proven(seen, name).stream()
                        .filter(i -> stores.get(i).equals(Optional.of(name)))
                        .forEach(i -> held.add(some.get(i).piece()));
            }
        }
        return held;
    }

    /** Clocks are trusted only while every store's is known to agree with ours, and ours has not jumped. */
    private boolean clockTrusted(List<Seen> seen) {
        OptionalLong skew = standings.skew(log.state(), seen);
        return guard.pause().isZero()
                && skew.isPresent()
                && skew.getAsLong() < StoreCollectors.MAX_SKEW.toMillis();
    }

    private void expireDue(boolean now, List<Seen> seen) throws InterruptedException {
        long time = collectors.nowMicros();
        // Both end a wait in which nothing was swept: first the record must take in what is listed.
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
            lifetimes.endDue(time);
            var _ = lifetimes.expireDue(time, true, this::holding);
        } else {
            LOG.info(
                    "Nothing expires: the clock has jumped, or those of the stores are not known to agree");
        }
    }

    /** Whether no forced move can take back what this state has expired. */
    private boolean isLasting(ClusterState state) throws InterruptedException {
        // Every expiry of the state stands at or before this index.
        long index = log.appliedIndex();
        return state.expiries().isEmpty()
                || standings.abandoned(state).isPresent()
                || standings.noOtherSite(state)
                || log.awaitProtected(index, ACKNOWLEDGED);
    }

    private void collect(RecordView lookup, Seen seen, long skew, boolean now)
            throws InterruptedException {
        CollectorStatusReply status = seen.status().orElseThrow();
        StoreCollectors.Store store = seen.store();
        ClusterState state = lookup.state();
        boolean frozen = !GcStandings.freezes(standings.standing(lookup, store), status).isEmpty();
        boolean concerned = Holdings.concern(state, store.site());
        GcPacing.Step step =
                now && status.getWorking().isEmpty()
                        ? GcPacing.Step.MARK
                        : GcPacing.next(
                                collectors.nowMicros(),
                                !status.getWorking().isEmpty(),
                                frozen && concerned,
                                marks(status, state.epoch()),
                                Duration.ofMillis(status.getGraceMillis()),
                                every,
                                last(state, store, GcRun.Work.MARK),
                                last(state, store, concerned));
        if (frozen && concerned && !GcPacing.leavesRoom(status.getRunsCount())) {
            return;
        }
        if (step != GcPacing.Step.SWEEP || now || !frozen) {
            StoreOrders.give(step, now, orders(store, skew));
        }
    }

    private StoreOrders.Orders orders(StoreCollectors.Store store, long skew) {
        return new StoreOrders.Orders() {
            @Override
            public Optional<StoreOrders.Known> ask() throws InterruptedException {
                RecordView now = RecordView.in(log.state());
                return Holdings.concern(now.state(), store.site())
                        ? proven(now, store)
                        : Optional.of(known(new Holdings(now, List.of(), List.of()), store, skew));
            }

            @Override
            public boolean mark(StoreOrders.Known known) throws InterruptedException {
                return collectors
                        .mark(store, known.skewMillis(), known.expired())
                        .outcome()
                        .equals("DONE");
            }

            @Override
            public void sweep(StoreOrders.Known known) throws InterruptedException {
                var _ = collectors.sweep(store, known.skewMillis(), known.standing());
            }
        };
    }

    /** What is known now where the other site keeps something; empty while a proof would not last. */
    private Optional<StoreOrders.Known> proven(RecordView lookup, StoreCollectors.Store store)
            throws InterruptedException {
        if (!isLasting(lookup.state())) {
            return Optional.empty();
        }
        Holdings holdings = holdings(lookup);
        OptionalLong skew = standings.skew(lookup.state(), holdings.seen());
        return skew.isEmpty()
                ? Optional.empty()
                : Optional.of(known(holdings, store, skew.getAsLong()));
    }

    private StoreOrders.Known known(Holdings holdings, StoreCollectors.Store store, long skew) {
        return holdings.known(
                store,
                piece -> tombstones.isBuried(store.site(), piece),
                skew,
                standings.standing(holdings.lookup(), store));
    }

    private static List<GcPacing.Fossils> marks(CollectorStatusReply status, Epoch epoch) {
        return status.getRunsList().stream()
                .filter(r -> r.getEpoch() == epoch.encoded())
                .map(r ->
                        new GcPacing.Fossils(
                                r.getMadeMicros(), r.getSessions(), r.getConfirmedBy() != 0))
                .toList();
    }

    private static Optional<Long> last(
            ClusterState state, StoreCollectors.Store store, GcRun.Work work) {
        return runs(state, store, work).map(GcRun::beganMicros).max(Long::compare);
    }

    /**
     * When a sweep was tried last that deleted nothing.
     *
     * @param proven whether a mark comes before it: when the newest one was not done, that was the try
     */
    private static Optional<Long> last(
            ClusterState state, StoreCollectors.Store store, boolean proven) {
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
            ClusterState state, StoreCollectors.Store store, GcRun.Work work) {
        return state.gcRuns().stream()
                .filter(r ->
                        r.storage().equals(store.recorded())
                                && r.site() == store.site()
                                && r.work() == work
                                && r.epoch().equals(state.epoch()));
    }

    /** Forgets the expiries whose pieces have been gone from all stores for a grace. */
    private void settle(RecordView lookup, List<Seen> seen, List<Expiry> asked) {
        if (lookup.state().abandoned().isPresent()
                || asked.isEmpty()
                || !seen.stream().allMatch(Seen::reachable)) {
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
        List<java.util.BitSet> held = seen.stream().map(Seen::held).toList();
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
        List<UUID> some = gone.subList(0, Math.min(gone.size(), Command.MAX_EXPIRING));
        if (!some.isEmpty()) {
            log.submit(new Command.ExpirySettled(some));
            some.forEach(absentSince::remove);
            tombstones.settled(some);
        }
    }

    private static long micros(Duration duration) {
        return duration.toMillis() * 1_000;
    }

    // ---------------------------------------------------------------- for people

    /** Everything that is known now. */
    public GcView view() {
        try {
            return view(look(List.of()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new ApiException(
                    ApiException.Kind.UNAVAILABLE, "Interrupted", "See: holdfast gc status");
        }
    }

    private GcView view(List<Seen> seen) throws InterruptedException {
        return report.view(seen, holdings(RecordView.in(log.state())), !guard.pause().isZero());
    }

    /** Lets expiry go on after a jump of the clock. */
    public GcView confirmClock() {
        guard.confirm();
        return view();
    }

    public RetentionView retention() {
        return retention(log.state(), Duration.ZERO);
    }

    /** What retention would decide after some time if this were the record, and nothing else happened. */
    public RetentionView retention(ClusterState record, Duration ahead) {
        try {
            return lifetimes.view(
                    RecordView.in(record),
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
        boolean answers = watch.of(lost).stream().anyMatch(PeerWatch.Seen::reachable);
        if (answers && lost != site) {
            throw new ApiException(
                    ApiException.Kind.REFUSED,
                    "Refused to abandon site " + lost.word() + ": a node of it answers",
                    "Only a site that is lost for good is abandoned; see: holdfast status",
                    log.state().epoch().toString(),
                    null,
                    null);
        }
        log.submit(
                new Command.AbandonSite(
                        lost,
                        Optional.ofNullable(request.operator()).orElse("operator"),
                        Optional.ofNullable(request.reason()).orElse("")));
        return view();
    }

    // ---------------------------------------------------------------- why

    /** Why every byte stays or goes. */
    public GcPlanView plan() {
        try {
            List<Seen> seen = look(List.of());
            RecordView lookup = RecordView.in(log.state());
            Holdings holdings = holdings(lookup);
            boolean lasting = isLasting(lookup.state());
            if (lasting) {
                tombstones.look(lookup, lookup.state().expiries());
            }
            OptionalLong skew = standings.skew(lookup.state(), seen);
            List<Lifetimes.Ruled> ruled =
                    lifetimes.rule(
                            lookup, collectors.nowMicros(), clockTrusted(seen), this::holding);
            List<GcPlanView.Store> stores = new ArrayList<>();
            for (Seen store : seen) {
                stores.add(report.plan(lookup, store, holdings, ruled, lasting, skew.orElse(0)));
            }
            return new GcPlanView(stores);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new ApiException(
                    ApiException.Kind.UNAVAILABLE,
                    "Interrupted",
                    "Ask again: holdfast gc --dry-run");
        }
    }
}
