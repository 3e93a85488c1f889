package io.holdfast.node.stores;

import io.holdfast.catalog.CatalogChange;
import io.holdfast.catalog.CatalogClient;
import io.holdfast.catalog.CatalogFilter;
import io.holdfast.catalog.CatalogPage;
import io.holdfast.catalog.CatalogPiece;
import io.holdfast.catalog.CatalogRow;
import io.holdfast.catalog.CatalogStatus;
import io.holdfast.catalog.OutboxEntry;
import io.holdfast.catalog.PageToken;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.health.HealthChecks.Fact;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.Timing;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.ReplicationWaitRules;
import io.holdfast.standard.CatalogResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Site;
import io.holdfast.transport.wire.RemoteException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replicates outbox entries between the catalogs of the two sites, in both directions: the active site's rows to the passive
 * site, and back the rows that a returned site recorded before it was fenced. The receiver applies each entry exactly once, and
 * not before the piece is durable at its own site. An entry that would block later ones is deferred there, and offered again
 * every {@link #RETRY_INTERVAL}. Runs on the active leader; an idle round costs one status call per catalog and site.
 *
 * <p>A new database gets a full copy of the other site's before it follows that outbox; if the other site is unreachable, it
 * gets the rows in the cluster state. Where several local catalogs share one at DR, each gets only its own clients' rows.
 * {@link CatalogPruner} periodically deletes obsolete rows and entries.
 */
public final class CatalogReplicator {
    private static final Logger LOG = LoggerFactory.getLogger(CatalogReplicator.class);
    private static final int BATCH = 500;
    private static final Duration RETRY = Duration.ofSeconds(1);

    /** The time between full copies into a database whose site still lacks some pieces. */
    private static final Duration COPY = Duration.ofSeconds(15);

    private final Supplier<ClusterState> record;
    private final NodeRpcClients peers;
    private final OutageTracker outages = new OutageTracker("catalog");
    private final Map<Object, Long> done = new ConcurrentHashMap<>();
    private final Map<Link, List<String>> aside = new ConcurrentHashMap<>();

    /** A catalog reports only its first deferred entries. This cursor cycles through the later ones, one batch per retry. */
    private final Map<Link, Long> offered = new ConcurrentHashMap<>();

    /** The revoked clients whose rows a full copy may have skipped. */
    private final Map<Link, Set<UUID>> leftOut = new ConcurrentHashMap<>();

    private final CatalogPruner sweep;
    private final Timing timing;

    /** @param clusterState the newest local state, which on the leader includes all writes of earlier leaders */
    public CatalogReplicator(Supplier<ClusterState> record, NodeRpcClients peers, Timing timing) {
        this.record = record;
        this.peers = peers;
        this.sweep = new CatalogPruner(record, peers);
        this.timing = timing;
    }

    /** A catalog's database at a site. */
    private record End(CatalogClient client, Endpoint endpoint, Site site) {
        CatalogStatus status() throws Silent {
            try {
                return client.status();
            } catch (RemoteException e) {
                throw new Silent(this, e);
            }
        }
    }

    /** Thrown when a database does not respond to a status call. */
    private static final class Silent extends Exception {
        private final End end;

        Silent(End end, RemoteException cause) {
            super(cause.getMessage(), cause);
            this.end = end;
        }
    }

    /** A replication path between two databases. One source may have several targets. */
    private record Link(UUID origin, Endpoint to) {}

    /**
     * Replicates all pending entries.
     *
     * @return whether every catalog is in sync with its counterpart
     */
    public boolean round() {
        StateQueries lookup = StateQueries.in(record.get());
        Site own = lookup.state().epoch().site();
        List<CatalogResource> catalogs = lookup.catalogs();
        boolean level = true;
        Map<Endpoint, Site> silent = new LinkedHashMap<>();
        for (CatalogResource catalog : catalogs) {
            Optional<End> here = end(lookup, catalog, own);
            Optional<End> there = end(lookup, catalog, own.peer());
            try {
                if (here.isPresent() && there.isPresent()) {
                    // A database that several catalogs share has rows of them all.
                    Optional<String> only =
                            catalogs.size() == 1 ? Optional.empty() : Optional.of(catalog.name());
                    if (!lookup.state()
                            .unprotectedPieces()
                            .isEmpty()) { // the other site may not have these rows
                        remember(lookup, here.get());
                    }
                    level &= carry(here.get(), there.get(), only);
                    level &= carry(there.get(), here.get(), only);
                    continue;
                }
                if (here.isPresent()) {
                    var _ = here.get().status();
                    if (lookup.state().hasOneSite()) {
                        remember(lookup, here.get());
                        continue;
                    }
                }
            } catch (Silent | RemoteException | ApiException e) {
                LOG.debug("Catalog {} is not in sync: {}", catalog.name(), e.getMessage());
                if (e instanceof Silent s) {
                    silent.put(s.end.endpoint(), s.end.site());
                }
            }
            level = false;
            here.ifPresent(end -> remember(lookup, end));
        }
        outages.round(silent, timing.clock().millis() * 1_000);
        if (level && isDue(sweep, timing.of(Timing.Wait.CATALOG_SWEEP))) {
            try {
                sweep.run(lookup);
            } catch (RemoteException | ApiException e) {
                LOG.debug("The catalogs are not swept: {}", e.getMessage());
            }
        }
        return level;
    }

    private Optional<End> end(StateQueries lookup, CatalogResource catalog, Site site) {
        return lookup.at(catalog.address(), site)
                .map(endpoint -> new End(peers.catalog(endpoint), endpoint, site));
    }

    /**
     * Replicates in one direction, and returns whether the target is in sync.
     *
     * @param originFilter if present, a target at the local site gets only the rows of this catalog
     */
    private boolean carry(End from, End to, Optional<String> only) throws RemoteException, Silent {
        Optional<String> wanted = only.filter(_ -> to.site() == Site.LOCAL);
        CatalogStatus source = from.status();
        CatalogStatus target = to.status();
        List<CatalogStatus.DeferredChange> waiting = asideOf(source, target);
        Link way = new Link(source.database(), to.endpoint());
        note(way, waiting);
        long applied = target.appliedSeq(source.database());
        if (!waiting.isEmpty() && isDue(way, RETRY)) {
            for (CatalogStatus.DeferredChange row : waiting) {
                if (row.seq() > 0) {
                    CatalogClient.OutboxPage page = from.client().readOutbox(row.seq() - 1, 1);
                    var _ = to.client().apply(page.database(), ownRows(wanted, page.entries()));
                }
            }
            if (waiting.size() >= CatalogStatus.MOST_ASIDE && waiting.getLast().seq() > 0) {
                // There may be more deferred entries, behind a compromised client's that never
                // become applicable.
                long after = Math.max(waiting.getLast().seq(), offered.getOrDefault(way, 0L));
                int entries = Math.clamp(applied - after, 0, BATCH);
                if (entries > 0) {
                    CatalogClient.OutboxPage page = from.client().readOutbox(after, entries);
                    var _ = to.client().apply(page.database(), ownRows(wanted, page.entries()));
                    after += page.entries().size();
                }
                offered.put(way, after < applied ? after : 0);
            }
        }
        if (!target.follows(source)) {
            if (!copy(from, to, source, wanted)) {
                return false;
            }
            applied = source.lastSeq();
            leftOut.remove(way);
        }
        boolean moves = applied < source.lastSeq();
        while (applied < source.lastSeq()) {
            CatalogClient.OutboxPage page = from.client().readOutbox(applied, BATCH);
            if (page.entries().isEmpty()) {
                return false;
            }
            try {
                applied = to.client().apply(page.database(), ownRows(wanted, page.entries()));
            } catch (RemoteException.Unavailable parked) {
                if (!parked.fromServer() || !isGivenUp(page.entries(), source, to.site())) {
                    throw parked;
                }
                break;
            }
        }
        if (isDue(List.of("left out", way), COPY)) {
            copyLeftOut(from, to, way, wanted);
        }
        return listsAwaited(from, to, moves ? asideOf(source, to.status()) : waiting);
    }

    private static List<CatalogStatus.DeferredChange> asideOf(
            CatalogStatus source, CatalogStatus target) {
        return target.aside().stream().filter(a -> a.origin().equals(source.database())).toList();
    }

    /**
     * Whether the target has a row for each deferred piece that {@link ReplicationWaitRules} waits for. A conflicting row
     * counts: waiting cannot resolve it and a client can cause it, so it is reported but does not prevent SYNC.
     */
    private boolean listsAwaited(End from, End to, List<CatalogStatus.DeferredChange> rows)
            throws RemoteException {
        if (rows.isEmpty()) {
            return true;
        }
        ClusterState state = record.get();
        ReplicationWaitRules awaited = new ReplicationWaitRules(state);
        // Saves calls for the pieces that the cluster state already excludes.
        Set<UUID> givenUp =
                piecesOf(
                        state.unprotectedPieces().stream()
                                .filter(job -> !awaited.includes(job))
                                .toList());
        for (CatalogStatus.DeferredChange row : rows) {
            if (!givenUp.contains(row.piece())
                    && to.client().get(row.piece()).isEmpty()
                    && from.client()
                            .get(row.piece())
                            .map(piece -> awaited.includes(piece.row().record(), to.site()))
                            .orElse(true)) {
                return false;
            }
        }
        return true;
    }

    /** Whether a page ends its outbox and has only rows that are not awaited. No later entry will cause them to be deferred. */
    private boolean isGivenUp(List<OutboxEntry> page, CatalogStatus source, Site at) {
        ReplicationWaitRules awaited = new ReplicationWaitRules(record.get());
        return page.getLast().seq() >= source.lastSeq()
                && page.stream()
                        .map(entry -> entry.change().written())
                        .allMatch(row ->
                                row.isPresent() && !awaited.includes(row.get().record(), at));
    }

    private static Set<UUID> piecesOf(List<JobRecord> jobs) {
        return jobs.stream()
                .map(job -> job.row().orElseThrow().piece())
                .collect(Collectors.toSet());
    }

    /** Replaces the rows of other catalogs with placeholders. */
    private static List<OutboxEntry> ownRows(Optional<String> catalog, List<OutboxEntry> entries) {
        if (catalog.isEmpty()) {
            return entries;
        }
        return entries.stream()
                .map(entry ->
                        entry.change()
                                .written()
                                .filter(row -> !row.record().originCatalog().equals(catalog.get()))
                                .map(row ->
                                        new OutboxEntry(
                                                entry.seq(),
                                                entry.epoch(),
                                                new CatalogChange.Elsewhere(row.piece())))
                                .orElse(entry))
                .toList();
    }

    private static CatalogFilter listed(Optional<String> only) {
        return only.map(CatalogFilter.all()::ofOrigin).orElse(CatalogFilter.all()).withForgotten();
    }

    /**
     * Offers all rows of each revoked client until none is pending. The outbox does not deliver rows that a full copy skipped,
     * and a new leader does not know which those are.
     */
    private void copyLeftOut(End from, End to, Link way, Optional<String> only)
            throws RemoteException {
        Set<UUID> clients = leftOut.get(way);
        Set<UUID> still = new HashSet<>();
        for (UUID client :
                clients == null
                        ? new ReplicationWaitRules(record.get()).revokedClients()
                        : clients) {
            Optional<PageToken> next = Optional.empty();
            do {
                CatalogPage page = from.client().list(listed(only).ofClient(client), next, BATCH);
                next = page.next();
                if (!page.pieces().isEmpty()
                        && to.client().copy(way.origin(), page.pieces(), OptionalLong.empty())
                                > 0) {
                    still.add(client);
                }
            } while (next.isPresent());
        }
        leftOut.put(way, still);
    }

    /**
     * Copies all rows to a new database.
     *
     * @return whether it now has all that {@link ReplicationWaitRules} waits for
     */
    private boolean copy(End from, End to, CatalogStatus source, Optional<String> only)
            throws RemoteException {
        if (!isDue(List.of("copy", source.database(), to.endpoint()), COPY)) {
            return false;
        }
        ReplicationWaitRules awaited = new ReplicationWaitRules(record.get());
        Optional<PageToken> next = Optional.empty();
        long copied = 0;
        int waiting = 0;
        do {
            CatalogPage page = from.client().list(listed(only), next, BATCH);
            next = page.next();
            List<CatalogPiece> wanted = new ArrayList<>();
            List<CatalogPiece> others = new ArrayList<>();
            for (CatalogPiece piece : page.pieces()) {
                (awaited.includes(piece.row().record(), to.site()) ? wanted : others).add(piece);
            }
            if (!others.isEmpty()) {
                var _ = to.client().copy(source.database(), others, OptionalLong.empty());
            }
            boolean whole = next.isEmpty() && waiting == 0;
            waiting +=
                    to.client()
                            .copy(
                                    source.database(),
                                    wanted,
                                    whole
                                            ? OptionalLong.of(source.lastSeq())
                                            : OptionalLong.empty());
            copied += wanted.size();
        } while (next.isPresent());
        if (copied > 0) {
            LOG.info(
                    "Catalog {} is new to catalog {}: {} backups copied, {} wait for their chunks",
                    to.endpoint(),
                    from.endpoint(),
                    copied - waiting,
                    waiting);
        }
        return waiting == 0;
    }

    /** Fills an empty database with the rows in the cluster state. The rest comes from the other site. */
    private void remember(StateQueries lookup, End here) {
        Set<String> own =
                lookup.catalogs().stream()
                        .filter(c ->
                                lookup.at(c.address(), here.site())
                                        .equals(Optional.of(here.endpoint())))
                        .map(CatalogResource::name)
                        .collect(Collectors.toSet());
        try {
            CatalogStatus status = here.client().status();
            if (status.lastSeq() > 0 || !status.applied().isEmpty() || status.pieces() > 0) {
                return;
            }
            List<CatalogRow> rows = new ArrayList<>();
            for (JobRecord job : lookup.state().jobs()) {
                if (job.row().isPresent()
                        && job.pieceHeader().isPresent()
                        && job.expiredMicros() == 0
                        && own.contains(job.row().get().originCatalog())) {
                    rows.add(new CatalogRow(job.row().get(), job.pieceHeader().get()));
                }
            }
            long added = 0;
            for (int i = 0; i < rows.size(); i += BATCH) {
                added += here.client().rebuild(rows.subList(i, Math.min(rows.size(), i + BATCH)));
            }
            if (added > 0) {
                LOG.warn(
                        "Catalog {} is new: {} backups are known from the cluster state",
                        here.endpoint(),
                        added);
            }
        } catch (RemoteException | ApiException e) {
            LOG.debug("Catalog {} does not answer: {}", here.endpoint(), e.getMessage());
        }
    }

    private boolean isDue(Object what, Duration every) {
        long now = System.nanoTime();
        Long before = done.get(what);
        if (before != null && now - before < every.toNanos()) {
            return false;
        }
        done.put(what, now);
        return true;
    }

    /** Omits backups that are still being replicated: a large one that smaller ones have overtaken is not a problem. */
    private void note(Link way, List<CatalogStatus.DeferredChange> waiting) {
        Set<UUID> underWay =
                waiting.isEmpty() ? Set.of() : piecesOf(record.get().unprotectedPieces());
        aside.put(
                way,
                waiting.stream()
                        .filter(a -> !(a.awaitsPiece() && underWay.contains(a.piece())))
                        .map(a ->
                                "The row of backup "
                                        + a.piece()
                                        + " is set aside at catalog "
                                        + way.to()
                                        + ", others continue: "
                                        + a.reason())
                        .toList());
    }

    /** The catalogs that did not answer in the newest round. */
    public Set<Endpoint> silent() {
        return outages.facts().stream().map(Fact.Unanswered::endpoint).collect(Collectors.toSet());
    }

    /** Describes the rows that the receiving catalogs had deferred in the latest round. */
    public List<String> setAside() {
        return aside.values().stream().flatMap(List::stream).sorted().toList();
    }

    /** The rows that are set aside, and the catalogs that did not answer in the newest round. */
    public List<Fact> facts() {
        return Stream.<Fact>concat(
                        setAside().stream().map(Fact.SetAside::new), outages.facts().stream())
                .toList();
    }
}
