package io.holdfast.node.state;

import com.google.common.collect.AbstractIterator;
import io.holdfast.catalog.CatalogClient;
import io.holdfast.catalog.CatalogFilter;
import io.holdfast.catalog.CatalogPiece;
import io.holdfast.node.api.ApiException;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Site;
import io.holdfast.transport.wire.RemoteException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The responses of a site's catalog servers to one query. The caller decides whether a partial result is enough ({@link
 * #requireAny}) or not ({@link #requireAll}).
 *
 * @param found the results of the servers that responded, in server order
 * @param failures the error of each server that did not respond
 * @param serverCount how many servers were queried
 */
public record CatalogResponses<T>(List<T> found, Map<Endpoint, RemoteException> failures, int serverCount) {
    /** A query to the catalog server at an address. */
    @FunctionalInterface
    public interface Query<T> {
        List<T> execute(Endpoint server) throws RemoteException;
    }

    /** Queries each server in turn, continuing after failures. Blocks. */
    public static <T> CatalogResponses<T> queryAll(List<Endpoint> servers, Query<T> query) {
        List<T> found = new ArrayList<>();
        Map<Endpoint, RemoteException> failures = new LinkedHashMap<>();
        for (Endpoint server : servers) {
            try {
                found.addAll(query.execute(server));
            } catch (RemoteException e) {
                failures.put(server, e);
            }
        }
        return new CatalogResponses<>(List.copyOf(found), failures, servers.size());
    }

    /** Every piece that the catalogs of the active site list. */
    public static CatalogResponses<CatalogPiece> pieces(NodeRpcClients rpcClients, StateQueries queries) {
        return queryAll(
                activeServers(queries), server -> rpcClients.catalog(server).listAll(CatalogFilter.all()));
    }

    /**
     * Lists all pieces in batches of whole clients, because those of ten thousand clients do not fit in the heap. A catalog
     * that fails once is skipped from then on. With more than one batch, the pieces of deleted clients are omitted.
     *
     * @param batchSize a batch ends once it has at least this many pieces
     * @throws ApiException from the iterator, if no catalog responds
     */
    public static Iterator<List<CatalogPiece>> piecesInBatches(
            NodeRpcClients rpcClients, StateQueries queries, int batchSize) {
        CatalogResponses<Long> counts = queryAll(
                activeServers(queries),
                server -> List.of(rpcClients.catalog(server).status().pieces()));
        if (counts.requireAny().stream().mapToLong(Long::longValue).sum() <= batchSize) {
            return List.of(pieces(rpcClients, queries).requireAny()).iterator();
        }
        return inBatches(
                activeServers(queries),
                queries.clients().stream().map(StateQueries.Client::id).toList(),
                client -> server ->
                        rpcClients.catalog(server).listAll(CatalogFilter.all().withClient(client)),
                batchSize);
    }

    static <T> Iterator<List<T>> inBatches(
            List<Endpoint> servers, List<UUID> clients, Function<UUID, Query<T>> query, int batchSize) {
        List<Endpoint> answering = new ArrayList<>(servers);
        Iterator<UUID> left = clients.iterator();
        return new AbstractIterator<>() {
            @Override
            protected @Nullable List<T> computeNext() {
                List<T> part = new ArrayList<>();
                while (part.size() < batchSize && left.hasNext()) {
                    CatalogResponses<T> asked = queryAll(answering, query.apply(left.next()));
                    part.addAll(asked.requireAny());
                    answering.removeAll(asked.failures().keySet());
                }
                return part.isEmpty() ? endOfData() : part;
            }
        };
    }

    /** Looks up one piece in all catalogs of the active site, even if it has a tombstone. */
    public static CatalogResponses<CatalogPiece> piece(NodeRpcClients rpcClients, StateQueries queries, UUID piece) {
        return queryAll(
                activeServers(queries),
                server -> rpcClients.catalog(server).get(piece).stream().toList());
    }

    /** A query through the RPC client of one catalog server. */
    @FunctionalInterface
    public interface Call<T> {
        List<T> execute(CatalogClient catalog) throws RemoteException;
    }

    /** Queries the passive site's catalogs; none if there is no such site, or it was declared lost. */
    public static <T> CatalogResponses<T> queryPassiveSite(
            NodeRpcClients rpcClients, StateQueries queries, Call<T> call) {
        Site passive = queries.activeSite().peer();
        boolean none = queries.state().hasOneSite() || queries.state().isAbandoned(passive);
        return queryAll(
                none ? List.of() : NodeRpcClients.resolveAll(queries, queries.catalogAddresses(), passive),
                server -> call.execute(rpcClients.catalog(server)));
    }

    /** The pieces of one client that the catalogs of the active site list. */
    public static CatalogResponses<CatalogPiece> pieces(NodeRpcClients rpcClients, StateQueries queries, UUID client) {
        return queryAll(
                activeServers(queries),
                server -> rpcClients.catalog(server).listAll(CatalogFilter.all().withClient(client)));
    }

    private static List<Endpoint> activeServers(StateQueries queries) {
        return NodeRpcClients.catalogsAt(queries, queries.activeSite());
    }

    /**
     * Returns the results if every server responded.
     *
     * @throws ApiException otherwise, naming each server that failed
     */
    public List<T> requireAll() {
        if (failures.isEmpty()) {
            return found;
        }
        boolean stale = failures.values().stream()
                .anyMatch(e -> e instanceof RemoteException.Refused refused && refused.isStaleEpoch());
        throw new ApiException(
                stale ? ApiException.Kind.STALE_EPOCH : ApiException.Kind.UNAVAILABLE,
                failures.entrySet().stream()
                        .map(s -> "Catalog %s did not answer: %s"
                                .formatted(s.getKey(), s.getValue().getMessage()))
                        .collect(Collectors.joining("; ")),
                "Try again; see: holdfast status");
    }

    /**
     * Returns the results of the servers that responded.
     *
     * @throws ApiException if none did
     */
    public List<T> requireAny() {
        return failures.size() < serverCount ? found : requireAll();
    }
}
