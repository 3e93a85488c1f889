package io.holdfast.node.service.search;

import io.grpc.Context;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.holdfast.agent.proto.v1.FindOrder;
import io.holdfast.agent.proto.v1.FindReply;
import io.holdfast.agent.proto.v1.TicketBody;
import io.holdfast.catalog.CatalogFilter;
import io.holdfast.catalog.CatalogPiece;
import io.holdfast.catalog.CatalogRow;
import io.holdfast.chunk.ChunkId;
import io.holdfast.common.ErrorText;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.BackupQuery;
import io.holdfast.node.api.FindApi;
import io.holdfast.node.api.FoundView;
import io.holdfast.node.api.FoundView.Cause;
import io.holdfast.node.jobs.AgentReportTruncator;
import io.holdfast.node.jobs.JobOrderFactory;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.state.BackupFactsReader;
import io.holdfast.node.state.CatalogResponses;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Permission;
import io.holdfast.standard.Rights;
import io.holdfast.standard.Site;
import io.holdfast.transport.auth.JobTickets;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.RpcErrors;
import io.holdfast.transport.wire.WireCodec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Searches for files through the active site's agents, or the stand-in of an unreachable one. Each client costs one query per
 * catalog, a ticket and one call. Keeps no search state. Thread-safe; blocks.
 */
public final class FileSearchService implements FindApi {
    /** Limit per search: each client holds a connection for a minute, and jobs need connections too. */
    private static final int MAX_CLIENTS = 2048;

    /** No further agents are queried after this time. */
    private static final Duration SEARCH_TIMEOUT = Duration.ofSeconds(20);

    private static final Duration AGENT_TIMEOUT = Duration.ofSeconds(6);
    private static final Duration SINGLE_AGENT_TIMEOUT = Duration.ofSeconds(25);

    /** Enough for a small client to index its backups before it answers. */
    private static final int INDEX_WAIT_MILLIS = 1_000;

    /** Limits concurrent agent calls across all searches. */
    private final Semaphore callPermits = new Semaphore(32, true);

    private final RaftClusterStateStore stateStore;
    private final NodeRpcClients rpcClients;

    public FileSearchService(RaftClusterStateStore stateStore, NodeRpcClients rpcClients) {
        this.stateStore = stateStore;
        this.rpcClients = rpcClients;
    }

    @Override
    public FoundView find(Search search) {
        SearchResultMerger results = new SearchResultMerger(search);

        StateQueries queries = stateStore.queries();
        Rights rights = search.scope() == null ? Rights.ADMINISTRATOR : Rights.parse(search.scope());
        List<Client> allowed = (search.client() == null ? queries.clients() : List.of(queries.client(search.client())))
                .stream()
                        .filter(client -> !client.view().isDevice()) // devices have no files
                        .filter(client -> rights.may(
                                Permission.RESTORE,
                                queries.state()
                                        .resource(client.id())
                                        .orElseThrow()
                                        .resource()))
                        .toList();
        SearchAudience audience = SearchAudience.of(queries.state(), allowed, search);
        for (Client client : audience.withheld()) {
            results.addGap(
                    client.name(),
                    Cause.LEFT_OUT,
                    "Not asked, since an agent of another owner would see the pattern. Name the client or its owner, or search all owners (--all-owners)");
        }
        List<Client> clients = audience.asked();
        Duration timeout = clients.size() == 1 ? SINGLE_AGENT_TIMEOUT : AGENT_TIMEOUT;
        long end = System.nanoTime() + SEARCH_TIMEOUT.toNanos();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            int asked = 0;
            for (Client client : clients) {
                long left = end - System.nanoTime();
                if (asked++ < MAX_CLIENTS && left > 0 && callPermits.tryAcquire(left, TimeUnit.NANOSECONDS)) {
                    threads.execute(() -> searchOrRecordGap(queries, client, search, timeout, results));
                } else {
                    results.addGap(
                            client.name(),
                            Cause.LEFT_OUT,
                            "Not asked: too many clients for one search. Search it alone");
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw ApiException.unavailable("The search was interrupted", "Try again");
        }
        return results.view();
    }

    private void searchOrRecordGap(
            StateQueries queries, Client client, Search search, Duration timeout, SearchResultMerger results) {
        String name = client.name();
        // Cancel the call at the end, or the agent would keep streaming into this node's memory.
        try (Context.CancellableContext call = Context.current().withCancellation()) {
            call.run(() -> searchClient(queries, client, search, timeout, results));
        } catch (StatusRuntimeException e) {
            results.addGap(
                    name,
                    Cause.SILENT,
                    queries.withDisplayNames(
                            String.valueOf(AgentReportTruncator.wrapError(e).getMessage())));
        } catch (RuntimeException e) {
            results.addGap(
                    name,
                    Cause.LEFT_OUT,
                    e instanceof ApiException error ? String.valueOf(error.getMessage()) : ErrorText.of(e));
        } finally {
            callPermits.release();
        }
    }

    private void searchClient(
            StateQueries queries, Client client, Search search, Duration timeout, SearchResultMerger results) {
        String name = client.name();
        Set<String> leftOut = new TreeSet<>();
        List<CatalogRow> newest = restorableBackups(queries, client, Long.MAX_VALUE, leftOut::add);
        List<CatalogRow> selected = search.at() == null
                ? newest
                : downToCompleteBackup(queries.state(), restorableBackups(queries, client, search.at(), leftOut::add));
        if (selected.size() > JobTickets.MAX_PIECES) {
            selected = selected.subList(0, JobTickets.MAX_PIECES);
            leftOut.add("Only its newest %s backups were searched. For an older one, name its time"
                    .formatted(selected.size()));
        }
        leftOut.forEach(why -> results.addGap(name, Cause.LEFT_OUT, why));
        if (selected.isEmpty()) {
            return;
        }
        if (queries.suspensionReason(client, queries.activeSite()).isPresent()) {
            results.addGap(
                    name,
                    Cause.SILENT,
                    "It has no stand-in at DR. With the passphrase, another client can open its backups");
            return;
        }
        FindOrder order = order(queries, client, Stream.concat(selected.stream(), newest.stream()))
                .setPieces(WireCodec.bytes(
                        selected.stream().map(CatalogRow::header).toList()))
                .setPattern(search.pattern())
                .setExact(search.exact())
                .setLimit(search.limit())
                .setWaitMillis(INDEX_WAIT_MILLIS)
                .build();
        Site active = queries.activeSite();
        Endpoint own = queries.agentOf(client);
        Optional<Endpoint> other =
                active == Site.DR ? Optional.empty() : client.view().drAddress();
        Optional<Iterator<FindReply>> replies = startSearch(own, client, order, timeout)
                .or(() -> other.flatMap(standIn -> startSearch(standIn, client, order, AGENT_TIMEOUT)));
        if (replies.isPresent()) {
            results.addResponse(
                    queries.state(),
                    name,
                    selected.stream().map(CatalogRow::record).toList(),
                    replies.get());
        } else {
            results.addGap(
                    name,
                    Cause.SILENT,
                    "Its agent at %s does not answer%s. Start it, or search without it: holdfast find --no-agent (needs the passphrase)"
                            .formatted(
                                    own,
                                    other.map(standIn -> ", nor its stand-in at " + standIn)
                                            .orElse("")));
        }
    }

    /** Starts the search and waits for the first reply. Returns empty if the agent does not respond. */
    private Optional<Iterator<FindReply>> startSearch(
            Endpoint agent, Client client, FindOrder order, Duration timeout) {
        Iterator<FindReply> replies =
                rpcClients.agent(agent, client.id(), timeout).find(order);
        try {
            var _ = replies.hasNext();
            return Optional.of(replies);
        } catch (StatusRuntimeException e) {
            RemoteException error = RpcErrors.of(e);
            if (error instanceof RemoteException.Unavailable gone && !gone.fromServer()
                    || e.getStatus().getCode() == Status.Code.DEADLINE_EXCEEDED) {
                return Optional.empty();
            }
            throw e;
        }
    }

    /**
     * Has a client's agent update its search index, waiting a few seconds at most.
     *
     * @throws RuntimeException if the agent or a catalog does not respond
     */
    public void updateIndex(Client client) {
        StateQueries queries = stateStore.queries();
        List<CatalogRow> all = restorableBackups(queries, client, Long.MAX_VALUE, why -> {
            throw ApiException.unavailable(why, "");
        });
        FindOrder order = order(queries, client, all.stream())
                .setWaitMillis(5 * INDEX_WAIT_MILLIS)
                .build();
        try (Context.CancellableContext call = Context.current().withCancellation()) {
            call.run(() -> rpcClients
                    .agent(queries.agentOf(client), client.id(), AGENT_TIMEOUT)
                    .find(order)
                    .next());
        }
    }

    /** Given backups newest first, returns those up to and including the first that covers all of the client's sources. */
    static List<CatalogRow> downToCompleteBackup(ClusterState state, List<CatalogRow> rows) {
        return BackupQuery.UNDATED.downToWhole(rows, row -> BackupFactsReader.of(state, row.record()));
    }

    /**
     * Returns a client's restorable backups, newest first. Fetches more than a ticket holds, so that callers can detect
     * truncation.
     */
    private List<CatalogRow> restorableBackups(
            StateQueries queries, Client client, long untilMicros, Consumer<String> leftOut) {
        CatalogFilter own = CatalogFilter.all().withClient(client.id());
        CatalogFilter filter = untilMicros == Long.MAX_VALUE ? own : own.between(Long.MIN_VALUE, untilMicros + 1);
        CatalogResponses<CatalogPiece> asked = CatalogResponses.queryAll(
                NodeRpcClients.catalogsAt(queries, queries.activeSite()),
                server -> rpcClients.catalog(server).listNewest(filter, 2 * JobTickets.MAX_PIECES));
        asked.failures()
                .keySet()
                .forEach(server ->
                        leftOut.accept("Catalog %s does not answer: what it lists was not searched".formatted(server)));
        return asked.found().stream()
                .map(CatalogPiece::row)
                .filter(row -> BackupQuery.UNDATED.matches(BackupFactsReader.of(queries.state(), row.record())))
                .sorted(Comparator.comparingLong(
                                (CatalogRow row) -> row.record().backupTimeMicros())
                        .reversed())
                .toList();
    }

    /** Builds a search order with one ticket for each storage that holds any of these backups. */
    private FindOrder.Builder order(StateQueries queries, Client client, Stream<CatalogRow> pieces) {
        Map<Endpoint, Identifier> inputs = new HashMap<>();
        Map<Identifier, List<ChunkId>> stores = new LinkedHashMap<>();
        for (CatalogRow row : pieces.distinct().limit(JobTickets.MAX_PIECES).toList()) {
            Identifier input = JobPlanner.physicalInput(queries, row);
            stores.computeIfAbsent(inputs.computeIfAbsent(input.endpoint(), _ -> input), _ -> new ArrayList<>())
                    .add(row.header());
        }
        FindOrder.Builder order = FindOrder.newBuilder().setContext(rpcClients.context());
        stores.forEach((input, headers) -> {
            TicketBody.Builder ticket = JobOrderFactory.listingTicket(
                    client, queries.domainKey(client).domain(), headers);
            order.addStoresBuilder()
                    .setInput(input.toString())
                    .setTicket(rpcClients.signTicket(ticket, input.endpoint()));
        });
        return order;
    }
}
