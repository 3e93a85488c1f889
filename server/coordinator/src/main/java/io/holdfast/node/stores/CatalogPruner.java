package io.holdfast.node.stores;

import io.holdfast.catalog.CatalogClient;
import io.holdfast.catalog.CatalogStatus;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Site;
import io.holdfast.transport.wire.RemoteException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;

/** Prunes the catalogs of fully deleted pieces, and of outbox entries that the other site has applied. Not thread-safe. */
final class CatalogPruner {
    private final Supplier<ClusterState> clusterState;
    private final NodeRpcClients rpcClients;

    /** The tombstoned pieces that had no expiry left in the cluster state at the previous sweep. */
    private Set<UUID> previousCandidates = Set.of();

    CatalogPruner(Supplier<ClusterState> clusterState, NodeRpcClients rpcClients) {
        this.clusterState = clusterState;
        this.rpcClients = rpcClients;
    }

    /** A catalog database and its current status. */
    private record PolledCatalog(CatalogClient client, CatalogStatus status) {}

    /**
     * Sweeps all databases of both sites. Tombstones are read before the cluster state, so that an expiry in progress is seen.
     * A piece is pruned only if the previous sweep found it too, because a deposed leader may not know the newest expiries.
     */
    void run(StateQueries queries) throws RemoteException {
        List<PolledCatalog> local = databasesAt(queries, Site.LOCAL);
        List<PolledCatalog> dr = databasesAt(queries, Site.DR);
        Set<UUID> candidates = new HashSet<>();
        sweep(local, dr, candidates);
        sweep(dr, local, candidates);
        previousCandidates = candidates;
    }

    private List<PolledCatalog> databasesAt(StateQueries queries, Site site) throws RemoteException {
        List<PolledCatalog> all = new ArrayList<>();
        for (Endpoint endpoint : NodeRpcClients.resolveAll(queries, queries.catalogAddresses(), site)) {
            CatalogClient client = rpcClients.catalog(endpoint);
            all.add(new PolledCatalog(client, client.status()));
        }
        return all;
    }

    private void sweep(List<PolledCatalog> databases, List<PolledCatalog> others, Set<UUID> candidates)
            throws RemoteException {
        for (PolledCatalog one : databases) {
            UUID origin = one.status().database();
            // With one site nobody reads the outbox: a database that comes later gets a copy.
            long applied = others.stream()
                    .mapToLong(o -> prunableSeq(o.status(), origin))
                    .min()
                    .orElse(one.status().lastSeq());
            sweep(one.client(), applied, candidates);
        }
    }

    /**
     * Returns the outbox sequence number up to which a database needs no entries. Entries that it has set aside are still
     * needed.
     */
    private static long prunableSeq(CatalogStatus status, UUID origin) {
        return status.aside().stream()
                .filter(a -> a.origin().equals(origin) && a.seq() > 0)
                .mapToLong(a -> a.seq() - 1)
                .reduce(status.appliedSeq(origin), Math::min);
    }

    private void sweep(CatalogClient catalog, long outboxUpTo, Set<UUID> candidates) throws RemoteException {
        List<UUID> swept = List.of();
        Optional<UUID> after = Optional.empty();
        List<UUID> forgotten;
        do {
            forgotten = catalog.sweep(swept, outboxUpTo, after);
            ClusterState state = clusterState.get();
            List<UUID> ended =
                    forgotten.stream().filter(p -> state.expiry(p).isEmpty()).toList();
            candidates.addAll(ended);
            swept = ended.stream().filter(previousCandidates::contains).toList();
            after = forgotten.isEmpty() ? after : Optional.of(forgotten.getLast());
        } while (!forgotten.isEmpty());
    }
}
