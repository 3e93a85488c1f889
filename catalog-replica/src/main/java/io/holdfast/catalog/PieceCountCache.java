package io.holdfast.catalog;

import io.holdfast.catalog.proto.v1.ClientPieces;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Caches each client's piece count and newest piece in one database. The first query counts all clients; later ones recount only
 * those that changed. Thread-safe.
 */
final class PieceCountCache {
    /** This many single-client queries cost about as much as one for all clients. */
    private static final int MAX_SINGLE_RECOUNTS = 200;

    /** Counts the pieces of one client, or of all, in the database. Omits clients without pieces. */
    interface Counter {
        List<ClientPieces> count(Optional<String> client) throws CatalogException;
    }

    private final Counter counter;
    private final Set<String> staleClients = ConcurrentHashMap.newKeySet();
    private @Nullable Map<String, ClientPieces> countsByClient;

    PieceCountCache(Counter counter) {
        this.counter = counter;
    }

    /** Call after every write, successful or not. Does not block. */
    void invalidate(Collection<String> clients) {
        staleClients.addAll(clients);
    }

    /**
     * Returns counts that reflect all finished writes. Call outside of a transaction.
     *
     * @param clients empty for all
     */
    synchronized List<ClientPieces> get(List<String> clients) throws CatalogException {
        Map<String, ClientPieces> known = countsByClient;
        countsByClient = null; // stays null if a query fails
        List<String> due = List.copyOf(staleClients);
        due.forEach(staleClients::remove);
        if (known == null || due.size() > MAX_SINGLE_RECOUNTS) {
            known = new HashMap<>();
            count(Optional.empty(), known);
        } else {
            for (String client : due) {
                known.remove(client);
                count(Optional.of(client), known);
            }
        }
        countsByClient = known;
        return clients.isEmpty()
                ? List.copyOf(known.values())
                : clients.stream().map(known::get).filter(Objects::nonNull).toList();
    }

    private void count(Optional<String> client, Map<String, ClientPieces> into) throws CatalogException {
        counter.count(client).forEach(pieces -> into.put(pieces.getClient(), pieces));
    }
}
