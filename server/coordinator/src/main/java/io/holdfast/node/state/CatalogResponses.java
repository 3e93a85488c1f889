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
 * The responses of a site's catalog servers to one query, and which of them did not answer. Whoever asks decides
 * whether a part is enough ({@link #answered}) or not ({@link #whole}).
 *
 * @param found what those that answered have found, in the order of the servers
 * @param silent why each of the others did not answer
 * @param asked how many servers were asked
 */
public record CatalogResponses<T>(List<T> found, Map<Endpoint, RemoteException> silent, int asked) {
    /** A question to one catalog server. */
    @FunctionalInterface
    public interface Query<T> {
        List<T> ask(Endpoint server) throws RemoteException;
    }

    /** Asks each server in turn, also after one has failed. Blocks. */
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
     * The same in parts, each with all pieces of some clients: ten thousand clients have more than a heap holds. A catalog that is
     * silent once is not asked again. Where there is more than one part, the pieces of clients that are gone are in none.
     *
     * @param most the pieces with which a part is full
     * @throws ApiException from the iterator, when no catalog answers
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

    /** One piece, also with a tombstone, from each catalog of the active site that has it. */
    public static CatalogResponses<CatalogPiece> piece(
            NodeRpcClients peers, StateQueries record, UUID piece) {
        return ask(active(record), server -> peers.catalog(server).get(piece).stream().toList());
    }

    /** A question to the client of one catalog server. */
    @FunctionalInterface
    public interface Call<T> {
        List<T> ask(CatalogClient catalog) throws RemoteException;
    }

    /** Asks the catalogs of the passive site; nobody where there is none, or it was declared lost. */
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

    /** All that there is. @throws ApiException naming every silent server, when there is one */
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

    /** What those that answered have. @throws ApiException when none did */
    public List<T> answered() {
        return silent.size() < asked ? found : whole();
    }
}
