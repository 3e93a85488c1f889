package io.holdfast.node.history;

import io.holdfast.catalog.BackupHistoryStore;
import io.holdfast.catalog.proto.v1.ClientPieces;
import io.holdfast.catalog.proto.v1.HistorySum;
import io.holdfast.catalog.proto.v1.StoreFill;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.HistoryApi;
import io.holdfast.node.api.HistoryView;
import io.holdfast.node.api.RecoveryHistory;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.api.StoreForecast;
import io.holdfast.node.health.HealthChecks.Fact;
import io.holdfast.node.jobs.DrProtectionRecorder;
import io.holdfast.node.state.CatalogResponses;
import io.holdfast.node.state.ClientOwnership;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Permission;
import io.holdfast.standard.Site;
import io.holdfast.transport.wire.RemoteException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves history queries from the local cluster state and the nearest reachable catalog database. For recent weeks, rereads only
 * the days that have changed. Thread-safe; blocks.
 */
public final class HistoryService implements HistoryApi {
    private static final Logger LOG = LoggerFactory.getLogger(HistoryService.class);

    /** How long to wait for a catalog before trying the next one. */
    private static final Duration CATALOG_TIMEOUT = Duration.ofSeconds(3);

    private static final int CACHED_DAYS = 31;

    /** Bounds the cache to about 16 MB. Days with more clients are read each time. */
    private static final int MAX_CACHED_CLIENTS = 3_000;

    /** Up to this many clients, queries are restricted to those clients. */
    private static final int MAX_FILTERED_CLIENTS = 200;

    private final Site site;
    private final Supplier<ClusterState> clusterState;
    private final Function<Endpoint, BackupHistoryStore> catalogs;
    private final Supplier<List<StatusView.Store>> stores;
    private final Supplier<Predicate<JobRecord>> isProtected;
    private final Predicate<ClusterState> evictedProtected;
    private final Function<StateQueries, Stream<Fact>> clientFacts;
    private final Predicate<Site> isSiteUnreachable;
    private final InstantSource clock;
    private final Map<Long, ReadDay> cacheByDay = new ConcurrentHashMap<>();

    private record ReadDay(long digest, List<HistorySum> sums) {}

    /**
     * @param site this node's site
     * @param stores queries the usage of both sites' stores
     * @param isProtected supplies a current test of whether a job's backup may be shown as at both sites
     * @param evictedProtected whether that holds for all jobs evicted from the cluster state
     * @param clientFacts what this node knows of clients beyond the cluster state
     * @param isSiteUnreachable whether no node of the given site responds
     */
    HistoryService(
            Site site,
            Supplier<ClusterState> clusterState,
            Function<Endpoint, BackupHistoryStore> catalogs,
            Supplier<List<StatusView.Store>> stores,
            Supplier<Predicate<JobRecord>> isProtected,
            Predicate<ClusterState> evictedProtected,
            Function<StateQueries, Stream<Fact>> clientFacts,
            Predicate<Site> isSiteUnreachable,
            InstantSource clock) {
        this.clientFacts = clientFacts;
        this.isSiteUnreachable = isSiteUnreachable;
        this.site = site;
        this.clusterState = clusterState;
        this.catalogs = catalogs;
        this.stores = stores;
        this.isProtected = isProtected;
        this.evictedProtected = evictedProtected;
        this.clock = clock;
    }

    /** Creates the service for a running node. */
    public static HistoryService of(
            Site site,
            Supplier<ClusterState> clusterState,
            NodeRpcClients rpcClients,
            Supplier<List<StatusView.Store>> stores,
            DrProtectionRecorder protectionRecorder,
            Function<StateQueries, Stream<Fact>> clientFacts,
            Predicate<Site> isSiteUnreachable,
            InstantSource clock) {
        return new HistoryService(
                site,
                clusterState,
                at -> rpcClients.catalog(at, CATALOG_TIMEOUT),
                stores,
                protectionRecorder::shownProtectedFilter,
                protectionRecorder::areDroppedJobsProtected,
                clientFacts,
                isSiteUnreachable,
                clock);
    }

    @Override
    public HistoryView history(Period period) {
        requirePeriod(period.days());
        StateQueries seen = queries();
        Instant now = clock.instant();
        List<StateQueries.Client> clients = (period.client() == null
                        ? seen.clients()
                        : List.of(seen.client(period.client())))
                .stream().filter(client -> isVisible(seen.state(), client.id())).toList();
        StateQueries queries = clients.size() <= MAX_FILTERED_CLIENTS
                ? seen.restrictedTo(
                        clients.stream().map(StateQueries.Client::id).toList())
                : seen;
        Set<Endpoint> unreachable = new LinkedHashSet<>();
        CompletableFuture<Optional<DailyOutcomeTotals>> summing = CompletableFuture.supplyAsync(
                () -> queryFirstReachable(
                        queries, unreachable, database -> sumOutcomes(database, clients, period.days(), now)),
                Thread::startVirtualThread);
        RestorePointFinder standings = new RestorePointFinder(
                queries,
                isProtected.get(),
                evictedProtected.test(queries.state()),
                backupsByClient(queries, clientFilter(clients)),
                clientFacts.apply(queries),
                now);
        Optional<DailyOutcomeTotals> sums = summing.join();
        DailyOutcomeTotals tally = sums.orElseGet(() -> new DailyOutcomeTotals(clients, 0, 0));
        Optional<Site> silentSite = Stream.of(Site.LOCAL, Site.DR)
                .filter(other -> other != site && isSiteUnreachable.test(other))
                .findFirst();
        return new HistoryView(
                sums.isPresent()
                        ? null
                        : "No catalog answers: "
                                + unreachable.stream().map(Endpoint::toString).collect(Collectors.joining(", ")),
                clients.stream()
                        .map(client -> standings.summarize(client, tally.forClient(client.id()), silentSite))
                        .sorted(RestorePointFinder.WORST_FIRST)
                        .toList(),
                tally.days());
    }

    private static void requirePeriod(int days) {
        if (days < 1 || days > Period.MOST_DAYS) {
            throw ApiException.usage("Not a period: " + days + " days", "Ask for 1 to " + Period.MOST_DAYS);
        }
    }

    @Override
    public RecoveryHistory recoveries(Days period) {
        requirePeriod(period.days());
        StateQueries queries = queries();
        var reader = new EvidenceReader(queries, period.days(), Micros.now(clock));
        for (Endpoint at : HistoryWriter.databases(queries, nearestSite(queries))) {
            try {
                if (catalogs.apply(at).incarnation().keepsEvents()) {
                    return reader.read(catalogs.apply(at));
                }
            } catch (RemoteException e) {
                LOG.debug("Catalog {} does not give its events: {}", at, e.getMessage());
            }
        }
        return new RecoveryHistory("No catalog answers that is upgraded to this release", List.of(), List.of());
    }

    @Override
    public List<StoreForecast> storeForecasts() {
        Instant now = clock.instant();
        Optional<List<StoreFill>> fills = queryFirstReachable(
                queries(), new HashSet<>(), database -> database.storeFills(CapacityForecaster.firstDay(now)));
        return stores.get().stream()
                .map(store -> fills.map(all -> CapacityForecaster.forecast(store, all, now))
                        .orElseGet(() -> CapacityForecaster.unknown(store, "no catalog answers")))
                .toList();
    }

    /** Whether the caller may see a client. Totals cannot be filtered afterwards, so they include only visible clients. */
    public static boolean isVisible(ClusterState state, UUID client) {
        return Caller.current()
                .map(caller -> caller.rights().may(Permission.VIEW)
                        || ClientOwnership.owns(state, caller, client)
                        || state.resource(client)
                                .filter(r -> caller.rights().may(Permission.VIEW, r.resource()))
                                .isPresent())
                .orElse(true);
    }

    /** Throws until this node has the cluster state, so that the cluster does not appear to have no clients. */
    private StateQueries queries() {
        StateQueries queries = ClientOwnership.queriesForCaller(clusterState.get());
        var _ = queries.mbr();
        return queries;
    }

    private Site nearestSite(StateQueries queries) {
        return site == Site.WITNESS ? queries.activeSite() : site;
    }

    private interface Query<T> {
        T execute(BackupHistoryStore database) throws RemoteException;
    }

    /** Returns the result from the first database that responds, and adds those that fail to {@code unreachable}. */
    private <T> Optional<T> queryFirstReachable(StateQueries queries, Set<Endpoint> unreachable, Query<T> query) {
        for (Endpoint at : HistoryWriter.databases(queries, nearestSite(queries))) {
            try {
                return Optional.of(query.execute(catalogs.apply(at)));
            } catch (RemoteException e) {
                unreachable.add(at);
            }
        }
        return Optional.empty();
    }

    private DailyOutcomeTotals sumOutcomes(
            BackupHistoryStore database, List<StateQueries.Client> clients, int days, Instant now)
            throws RemoteException {
        long micros = Micros.of(now);
        long today = BackupHistoryStore.epochDay(micros);
        DailyOutcomeTotals tally = new DailyOutcomeTotals(clients, today, days);
        if (clients.isEmpty()) {
            return tally;
        }
        if (clients.size() == 1 || (clients.size() <= MAX_FILTERED_CLIENTS && days <= CACHED_DAYS)) {
            database.sums(clientFilter(clients), tally.firstDay()).forEach(tally::addDay);
        } else {
            for (var day : database.digestsByDay(tally.firstDay()).entrySet()) {
                cachedSums(database, day.getKey(), day.getValue()).forEach(tally::addDay);
                cacheByDay.keySet().removeIf(old -> old <= today - CACHED_DAYS);
            }
        }
        database.sumsSince(micros - BackupHistoryStore.DAY_MICROS, clientFilter(clients))
                .forEach(tally::addLast24h);
        return tally;
    }

    /** Returns the clients' ids, or an empty list (no filter) if there are too many. */
    private static List<String> clientFilter(List<StateQueries.Client> clients) {
        return clients.size() > MAX_FILTERED_CLIENTS
                ? List.of()
                : clients.stream().map(client -> client.id().toString()).toList();
    }

    private List<HistorySum> cachedSums(BackupHistoryStore database, long day, long digest) throws RemoteException {
        ReadDay known = cacheByDay.get(day);
        if (known == null || known.digest() != digest) {
            known = new ReadDay(digest, database.sums(day));
            if (known.sums().size() <= MAX_CACHED_CLIENTS) {
                cacheByDay.put(day, known);
            }
        }
        return known.sums();
    }

    /** Returns backup totals by client from the nearest site's catalogs, or empty if any catalog is unreachable. */
    private Optional<Map<String, ClientPieces>> backupsByClient(StateQueries queries, List<String> only) {
        List<Endpoint> all = NodeRpcClients.resolveAll(queries, queries.catalogAddresses(), nearestSite(queries));
        if (all.isEmpty()) {
            return Optional.empty();
        }
        var asked = CatalogResponses.queryAll(all, at -> catalogs.apply(at).piecesByClient(only));
        Map<String, ClientPieces> byClient = new HashMap<>();
        asked.found().forEach(one -> byClient.merge(one.getClient(), one, HistoryService::merge));
        return asked.failures().isEmpty() ? Optional.of(byClient) : Optional.empty();
    }

    /** Merges the totals of a client that has backups in two catalogs. */
    private static ClientPieces merge(ClientPieces one, ClientPieces other) {
        ClientPieces.Builder both = (one.getNewestMicros() > other.getNewestMicros() ? one : other)
                .toBuilder().setPieces(one.getPieces() + other.getPieces()).clearTotalBytes();
        if (one.hasTotalBytes() && other.hasTotalBytes()) {
            both.setTotalBytes(one.getTotalBytes() + other.getTotalBytes());
        }
        return both.build();
    }
}
