package io.holdfast.node.stores;

import com.google.common.collect.Lists;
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
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.CatalogResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Micros;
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
    private static final int BATCH_SIZE = 500;
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

    /** The time between full copies into a database whose site still lacks some pieces. */
    private static final Duration COPY_INTERVAL = Duration.ofSeconds(15);

    private final Supplier<ClusterState> clusterState;
    private final NodeRpcClients rpcClients;
    private final OutageTracker outages = new OutageTracker("catalog");
    private final Map<Object, Long> lastRunNanosByTask = new ConcurrentHashMap<>();
    private final Map<Link, List<String>> deferredMessagesByLink = new ConcurrentHashMap<>();

    /** A catalog reports only its first deferred entries. This cursor cycles through the later ones, one batch per retry. */
    private final Map<Link, Long> retryCursorByLink = new ConcurrentHashMap<>();

    /** The revoked clients whose rows a full copy may have skipped. */
    private final Map<Link, Set<UUID>> skippedClientsByLink = new ConcurrentHashMap<>();

    private final CatalogPruner pruner;
    private final Timing timing;

    /** @param clusterState the newest local state, which on the leader includes all writes of earlier leaders */
    public CatalogReplicator(Supplier<ClusterState> clusterState, NodeRpcClients rpcClients, Timing timing) {
        this.clusterState = clusterState;
        this.rpcClients = rpcClients;
        this.pruner = new CatalogPruner(clusterState, rpcClients);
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
    public boolean runOnce() {
        StateQueries queries = StateQueries.of(clusterState.get());
        Site own = queries.activeSite();
        List<CatalogResource> catalogs = queries.catalogs();
        boolean inSync = true;
        Map<Endpoint, Site> silent = new LinkedHashMap<>();
        for (CatalogResource catalog : catalogs) {
            Optional<End> here = databaseAt(queries, catalog, own);
            Optional<End> there = databaseAt(queries, catalog, own.peer());
            try {
                if (here.isPresent() && there.isPresent()) {
                    // A database that several catalogs share has rows of them all.
                    Optional<String> originFilter =
                            catalogs.size() == 1 ? Optional.empty() : Optional.of(catalog.name());
                    if (!queries.state().unprotectedPieces().isEmpty()) { // the other site may not have these rows
                        seedFromClusterState(queries, here.get());
                    }
                    inSync &= replicate(here.get(), there.get(), originFilter);
                    inSync &= replicate(there.get(), here.get(), originFilter);
                    continue;
                }
                if (here.isPresent()) {
                    var _ = here.get().status();
                    if (queries.state().hasOneSite()) {
                        seedFromClusterState(queries, here.get());
                        continue;
                    }
                }
            } catch (Silent | RemoteException | ApiException e) {
                LOG.debug("Catalog {} is not in sync: {}", catalog.name(), e.getMessage());
                if (e instanceof Silent s) {
                    silent.put(s.end.endpoint(), s.end.site());
                }
            }
            inSync = false;
            here.ifPresent(end -> seedFromClusterState(queries, end));
        }
        outages.update(silent, Micros.now(timing.clock()));
        if (inSync && isDue(pruner, timing.durationOf(Timing.Wait.CATALOG_SWEEP))) {
            try {
                pruner.run(queries);
            } catch (RemoteException | ApiException e) {
                LOG.debug("The catalogs are not swept: {}", e.getMessage());
            }
        }
        return inSync;
    }

    private Optional<End> databaseAt(StateQueries queries, CatalogResource catalog, Site site) {
        return queries.addressAt(catalog.address(), site)
                .map(endpoint -> new End(rpcClients.catalog(endpoint), endpoint, site));
    }

    /**
     * Replicates in one direction, and returns whether the target is in sync.
     *
     * @param originFilter if present, a target at the local site gets only the rows of this catalog
     */
    private boolean replicate(End from, End to, Optional<String> originFilter) throws RemoteException, Silent {
        Optional<String> wanted = originFilter.filter(_ -> to.site() == Site.LOCAL);
        CatalogStatus source = from.status();
        CatalogStatus target = to.status();
        List<CatalogStatus.DeferredChange> waiting = deferredChanges(source, target);
        Link link = new Link(source.database(), to.endpoint());
        recordDeferred(link, waiting);
        long applied = target.appliedSeq(source.database());
        if (!waiting.isEmpty() && isDue(link, RETRY_INTERVAL)) {
            for (CatalogStatus.DeferredChange row : waiting) {
                if (row.seq() > 0) {
                    CatalogClient.OutboxPage page = from.client().readOutbox(row.seq() - 1, 1);
                    var _ = to.client().apply(page.database(), filterByOrigin(wanted, page.entries()));
                }
            }
            if (waiting.size() >= CatalogStatus.MAX_REPORTED_DEFERRED
                    && waiting.getLast().seq() > 0) {
                // There may be more deferred entries, behind a compromised client's that never
                // become applicable.
                long after = Math.max(waiting.getLast().seq(), retryCursorByLink.getOrDefault(link, 0L));
                int entries = Math.clamp(applied - after, 0, BATCH_SIZE);
                if (entries > 0) {
                    CatalogClient.OutboxPage page = from.client().readOutbox(after, entries);
                    var _ = to.client().apply(page.database(), filterByOrigin(wanted, page.entries()));
                    after += page.entries().size();
                }
                retryCursorByLink.put(link, after < applied ? after : 0);
            }
        }
        if (!target.canFollow(source)) {
            if (!copyAll(from, to, source, wanted)) {
                return false;
            }
            applied = source.lastSeq();
            skippedClientsByLink.remove(link);
        }
        boolean moves = applied < source.lastSeq();
        while (applied < source.lastSeq()) {
            CatalogClient.OutboxPage page = from.client().readOutbox(applied, BATCH_SIZE);
            if (page.entries().isEmpty()) {
                return false;
            }
            try {
                applied = to.client().apply(page.database(), filterByOrigin(wanted, page.entries()));
            } catch (RemoteException.Unavailable parked) {
                if (!parked.fromServer() || !isUnawaitedTail(page.entries(), source, to.site())) {
                    throw parked;
                }
                break;
            }
        }
        if (isDue(List.of("left out", link), COPY_INTERVAL)) {
            copySkippedRows(from, to, link, wanted);
        }
        return hasAwaitedRows(from, to, moves ? deferredChanges(source, to.status()) : waiting);
    }

    private static List<CatalogStatus.DeferredChange> deferredChanges(CatalogStatus source, CatalogStatus target) {
        return target.aside().stream()
                .filter(a -> a.origin().equals(source.database()))
                .toList();
    }

    /**
     * Whether the target has a row for each deferred piece that {@link ReplicationWaitRules} waits for. A conflicting row
     * counts: waiting cannot resolve it and a client can cause it, so it is reported but does not prevent SYNC.
     */
    private boolean hasAwaitedRows(End from, End to, List<CatalogStatus.DeferredChange> rows) throws RemoteException {
        if (rows.isEmpty()) {
            return true;
        }
        ClusterState state = clusterState.get();
        ReplicationWaitRules awaited = new ReplicationWaitRules(state);
        // Saves calls for the pieces that the cluster state already excludes.
        Set<UUID> givenUp = piecesOf(state.unprotectedPieces().stream()
                .filter(job -> !awaited.isAwaited(job))
                .toList());
        for (CatalogStatus.DeferredChange row : rows) {
            if (!givenUp.contains(row.piece())
                    && to.client().get(row.piece()).isEmpty()
                    && from.client()
                            .get(row.piece())
                            .map(piece -> awaited.isAwaited(piece.row().record(), to.site()))
                            .orElse(true)) {
                return false;
            }
        }
        return true;
    }

    /** Whether a page ends its outbox and has only rows that are not awaited. No later entry will cause them to be deferred. */
    private boolean isUnawaitedTail(List<OutboxEntry> page, CatalogStatus source, Site at) {
        ReplicationWaitRules awaited = new ReplicationWaitRules(clusterState.get());
        return page.getLast().seq() >= source.lastSeq()
                && page.stream()
                        .map(entry -> entry.change().writtenRow())
                        .allMatch(row ->
                                row.isPresent() && !awaited.isAwaited(row.get().record(), at));
    }

    private static Set<UUID> piecesOf(List<JobRecord> jobs) {
        return jobs.stream().map(job -> job.row().orElseThrow().piece()).collect(Collectors.toSet());
    }

    /** Replaces the rows of other catalogs with placeholders. */
    private static List<OutboxEntry> filterByOrigin(Optional<String> catalog, List<OutboxEntry> entries) {
        if (catalog.isEmpty()) {
            return entries;
        }
        return entries.stream()
                .map(entry -> entry.change()
                        .writtenRow()
                        .filter(row -> !row.record().originCatalog().equals(catalog.get()))
                        .map(row ->
                                new OutboxEntry(entry.seq(), entry.epoch(), new CatalogChange.Elsewhere(row.piece())))
                        .orElse(entry))
                .toList();
    }

    private static CatalogFilter copyFilter(Optional<String> originFilter) {
        return originFilter
                .map(CatalogFilter.all()::withOrigin)
                .orElse(CatalogFilter.all())
                .withForgotten();
    }

    /**
     * Offers all rows of each revoked client until none is pending. The outbox does not deliver rows that a full copy skipped,
     * and a new leader does not know which those are.
     */
    private void copySkippedRows(End from, End to, Link link, Optional<String> originFilter) throws RemoteException {
        Set<UUID> clients = skippedClientsByLink.get(link);
        Set<UUID> still = new HashSet<>();
        for (UUID client : clients == null ? new ReplicationWaitRules(clusterState.get()).revokedClients() : clients) {
            Optional<PageToken> next = Optional.empty();
            do {
                CatalogPage page = from.client().list(copyFilter(originFilter).withClient(client), next, BATCH_SIZE);
                next = page.next();
                if (!page.pieces().isEmpty()
                        && to.client().copy(link.origin(), page.pieces(), OptionalLong.empty()) > 0) {
                    still.add(client);
                }
            } while (next.isPresent());
        }
        skippedClientsByLink.put(link, still);
    }

    /**
     * Copies all rows to a new database.
     *
     * @return whether it now has all that {@link ReplicationWaitRules} waits for
     */
    private boolean copyAll(End from, End to, CatalogStatus source, Optional<String> originFilter)
            throws RemoteException {
        if (!isDue(List.of("copy", source.database(), to.endpoint()), COPY_INTERVAL)) {
            return false;
        }
        ReplicationWaitRules awaited = new ReplicationWaitRules(clusterState.get());
        Optional<PageToken> next = Optional.empty();
        long copied = 0;
        int waiting = 0;
        do {
            CatalogPage page = from.client().list(copyFilter(originFilter), next, BATCH_SIZE);
            next = page.next();
            List<CatalogPiece> wanted = new ArrayList<>();
            List<CatalogPiece> others = new ArrayList<>();
            for (CatalogPiece piece : page.pieces()) {
                (awaited.isAwaited(piece.row().record(), to.site()) ? wanted : others).add(piece);
            }
            if (!others.isEmpty()) {
                var _ = to.client().copy(source.database(), others, OptionalLong.empty());
            }
            boolean whole = next.isEmpty() && waiting == 0;
            waiting += to.client()
                    .copy(source.database(), wanted, whole ? OptionalLong.of(source.lastSeq()) : OptionalLong.empty());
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
    private void seedFromClusterState(StateQueries queries, End here) {
        Set<String> own = queries.catalogs().stream()
                .filter(c -> queries.addressAt(c.address(), here.site()).equals(Optional.of(here.endpoint())))
                .map(CatalogResource::name)
                .collect(Collectors.toSet());
        try {
            CatalogStatus status = here.client().status();
            if (status.lastSeq() > 0 || !status.applied().isEmpty() || status.pieces() > 0) {
                return;
            }
            List<CatalogRow> rows = new ArrayList<>();
            for (JobRecord job : queries.state().jobs()) {
                Optional<CatalogRecord> row = job.row().filter(r -> own.contains(r.originCatalog()));
                if (row.isPresent() && job.pieceHeader().isPresent() && !job.isExpired()) {
                    rows.add(new CatalogRow(row.get(), job.pieceHeader().get()));
                }
            }
            long added = 0;
            for (List<CatalogRow> batch : Lists.partition(rows, BATCH_SIZE)) {
                added += here.client().rebuild(batch);
            }
            if (added > 0) {
                LOG.warn("Catalog {} is new: {} backups are known from the cluster state", here.endpoint(), added);
            }
        } catch (RemoteException | ApiException e) {
            LOG.debug("Catalog {} does not answer: {}", here.endpoint(), e.getMessage());
        }
    }

    private boolean isDue(Object task, Duration interval) {
        long now = System.nanoTime();
        Long before = lastRunNanosByTask.get(task);
        if (before != null && now - before < interval.toNanos()) {
            return false;
        }
        lastRunNanosByTask.put(task, now);
        return true;
    }

    /** Omits backups that are still being replicated: a large one that smaller ones have overtaken is not a problem. */
    private void recordDeferred(Link link, List<CatalogStatus.DeferredChange> waiting) {
        Set<UUID> underWay =
                waiting.isEmpty() ? Set.of() : piecesOf(clusterState.get().unprotectedPieces());
        deferredMessagesByLink.put(
                link,
                waiting.stream()
                        .filter(a -> !(a.awaitsPiece() && underWay.contains(a.piece())))
                        .map(a -> "The row of backup %s is set aside at catalog %s, others continue: %s"
                                .formatted(a.piece(), link.to(), a.reason()))
                        .toList());
    }

    /** The catalogs that did not answer in the newest round. */
    public Set<Endpoint> unreachableCatalogs() {
        return outages.facts().stream().map(Fact.Unanswered::endpoint).collect(Collectors.toSet());
    }

    /** Describes the rows that the receiving catalogs had deferred in the latest round. */
    public List<String> deferredRowMessages() {
        return deferredMessagesByLink.values().stream()
                .flatMap(List::stream)
                .sorted()
                .toList();
    }

    /** The rows that are set aside, and the catalogs that did not answer in the newest round. */
    public List<Fact> facts() {
        return Stream.<Fact>concat(deferredRowMessages().stream().map(Fact.SetAside::new), outages.facts().stream())
                .toList();
    }
}
