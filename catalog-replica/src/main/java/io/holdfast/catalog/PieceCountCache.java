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
    /** So many questions cost about as much as the one about all clients. */
    private static final int ONE_BY_ONE = 200;

    /** Counts in the database: one client, or all. Those without pieces are left out. */
    interface Counter {
        List<ClientPieces> count(Optional<String> client) throws CatalogException;
    }

    private final Counter counter;
    private final Set<String> changed = ConcurrentHashMap.newKeySet();
    private @Nullable Map<String, ClientPieces> counted;

    PieceCountCache(Counter counter) {
        this.counter = counter;
    }

    /** To be called once a write has ended, however. Does not block. */
    void changed(Collection<String> clients) {
        changed.addAll(clients);
    }

    /**
     * With all writes that had ended before. To be called outside of a transaction.
     *
     * @param only the clients that are meant; none for all
     */
    synchronized List<ClientPieces> of(List<String> only) throws CatalogException {
        Map<String, ClientPieces> known = counted;
        counted = null; // so it stays if a question fails
        List<String> due = List.copyOf(changed);
        due.forEach(changed::remove);
        if (known == null || due.size() > ONE_BY_ONE) {
            known = new HashMap<>();
            count(Optional.empty(), known);
        } else {
            for (String client : due) {
                known.remove(client);
                count(Optional.of(client), known);
            }
        }
        counted = known;
        return only.isEmpty()
                ? List.copyOf(known.values())
                : only.stream().map(known::get).filter(Objects::nonNull).toList();
    }

    private void count(Optional<String> client, Map<String, ClientPieces> into)
            throws CatalogException {
        counter.count(client).forEach(pieces -> into.put(pieces.getClient(), pieces));
    }
}
