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
public record CatalogResponses<T>(List<T> found, Map<Endpoint, RemoteException> silent, int asked) {
    /** A query to the catalog server at an address. */
    @FunctionalInterface
    public interface Query<T> {
        List<T> ask(Endpoint server) throws RemoteException;
    }

    /** Queries each server in turn, continuing after failures. Blocks. */
    public static <T> CatalogResponses<T> ask(List<Endpoint> servers, Query<T> question) {
        List<T> found = new ArrayList<>();
        Map<Endpoint, RemoteException> silent = new LinkedHashMap<>();
        for (Endpoint server : servers) {
            try {
                found.addAll(question.ask(server));
            } catch (RemoteException e) {
                silent.put(server, e);
            }
        }
        return new CatalogResponses<>(List.copyOf(found), silent, servers.size());
    }

    /** Every piece that the catalogs of the active site list. */
    public static CatalogResponses<CatalogPiece> pieces(NodeRpcClients peers, StateQueries record) {
        return ask(active(record), server -> peers.catalog(server).listAll(CatalogFilter.all()));
    }

    /**
     * Lists all pieces in batches of whole clients, because those of ten thousand clients do not fit in the heap. A catalog
     * that fails once is skipped from then on. With more than one batch, the pieces of deleted clients are omitted.
     *
     * @param batchSize a batch ends once it has at least this many pieces
     * @throws ApiException from the iterator, if no catalog responds
     */
    public static Iterator<List<CatalogPiece>> piecesInParts(
            NodeRpcClients peers, StateQueries record, int most) {
        CatalogResponses<Long> counts =
                ask(active(record), server -> List.of(peers.catalog(server).status().pieces()));
        if (counts.answered().stream().mapToLong(Long::longValue).sum() <= most) {
            return List.of(pieces(peers, record).answered()).iterator();
        }
        return inParts(
                active(record),
                record.clients().stream().map(StateQueries.Client::id).toList(),
                client ->
                        server ->
                                peers.catalog(server).listAll(CatalogFilter.all().ofClient(client)),
                most);
    }

    static <T> Iterator<List<T>> inParts(
            List<Endpoint> servers,
            List<UUID> clients,
            Function<UUID, Query<T>> question,
            int most) {
        List<Endpoint> answering = new ArrayList<>(servers);
        Iterator<UUID> left = clients.iterator();
        return new AbstractIterator<>() {
            @Override
            protected @Nullable List<T> computeNext() {
                List<T> part = new ArrayList<>();
                while (part.size() < most && left.hasNext()) {
                    CatalogResponses<T> asked = ask(answering, question.apply(left.next()));
                    part.addAll(asked.answered());
                    answering.removeAll(asked.silent().keySet());
                }
                return part.isEmpty() ? endOfData() : part;
            }
        };
    }

    /** Looks up one piece in all catalogs of the active site, even if it has a tombstone. */
    public static CatalogResponses<CatalogPiece> piece(
            NodeRpcClients peers, StateQueries record, UUID piece) {
        return ask(active(record), server -> peers.catalog(server).get(piece).stream().toList());
    }

    /** A query through the RPC client of one catalog server. */
    @FunctionalInterface
    public interface Call<T> {
        List<T> ask(CatalogClient catalog) throws RemoteException;
    }

    /** Queries the passive site's catalogs; none if there is no such site, or it was declared lost. */
    public static <T> CatalogResponses<T> passive(
            NodeRpcClients peers, StateQueries record, Call<T> call) {
        Site passive = record.state().epoch().site().peer();
        boolean none = record.state().hasOneSite() || record.state().isAbandoned(passive);
        return ask(
                none ? List.of() : NodeRpcClients.at(record, record.catalogAddresses(), passive),
                server -> call.ask(peers.catalog(server)));
    }

    /** The pieces of one client that the catalogs of the active site list. */
    public static CatalogResponses<CatalogPiece> pieces(
            NodeRpcClients peers, StateQueries record, UUID client) {
        return ask(
                active(record),
                server -> peers.catalog(server).listAll(CatalogFilter.all().ofClient(client)));
    }

    private static List<Endpoint> active(StateQueries record) {
        return NodeRpcClients.catalogsAt(record, record.state().epoch().site());
    }

    /**
     * Returns the results if every server responded.
     *
     * @throws ApiException otherwise, naming each server that failed
     */
    public List<T> whole() {
        if (silent.isEmpty()) {
            return found;
        }
        boolean stale =
                silent.values().stream()
                        .anyMatch(e ->
                                e instanceof RemoteException.Refused refused && refused.stale());
        throw new ApiException(
                stale ? ApiException.Kind.STALE_EPOCH : ApiException.Kind.UNAVAILABLE,
                silent.entrySet().stream()
                        .map(s ->
                                "Catalog "
                                        + s.getKey()
                                        + " did not answer: "
                                        + s.getValue().getMessage())
                        .collect(Collectors.joining("; ")),
                "Try again; see: holdfast status");
    }

    /**
     * Returns the results of the servers that responded.
     *
     * @throws ApiException if none did
     */
    public List<T> answered() {
        return silent.size() < asked ? found : whole();
    }
}
