package io.holdfast.node.retention;

import io.holdfast.catalog.CatalogPiece;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ExpiredPiece;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Site;
import io.holdfast.transport.wire.RemoteException;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Writes the tombstones of expired pieces into the catalogs, and tracks their replication. Thread-safe; blocks. */
final class TombstoneWriter {
    private static final Logger LOG = LoggerFactory.getLogger(TombstoneWriter.class);
    private static final int MAX_REASON_CHARS = 1_000;

    private final RaftClusterStateStore stateStore;
    private final NodeRpcClients rpcClients;

    /** The pieces whose tombstone was seen in each site's catalogs. Safe to cache, because tombstones are permanent. */
    private final Map<Site, Set<UUID>> tombstonesBySite = new EnumMap<>(Site.class);

    TombstoneWriter(RaftClusterStateStore stateStore, NodeRpcClients rpcClients) {
        this.stateStore = stateStore;
        this.rpcClients = rpcClients;
        for (Site site : Site.values()) {
            tombstonesBySite.put(site, ConcurrentHashMap.newKeySet());
        }
    }

    /**
     * Writes tombstones to the active catalogs for pieces expired at both sites, and checks their replication. Pass only
     * expiries that would survive a forced failover.
     */
    void writeTombstones(StateQueries queries, List<ExpiredPiece> expiries) {
        syncSites(queries, expiries, true);
    }

    /** Checks which sites have the tombstones of these expiries, without writing any. */
    void refresh(StateQueries queries, List<ExpiredPiece> expiries) {
        syncSites(queries, expiries, false);
    }

    private void syncSites(StateQueries queries, List<ExpiredPiece> expiries, boolean write) {
        Site active = queries.activeSite();
        for (Site site : List.of(active, active.peer())) {
            Set<UUID> tombstoned = Objects.requireNonNull(tombstonesBySite.get(site));
            expiries.stream().filter(ExpiredPiece::isUnlisted).forEach(e -> tombstoned.add(e.piece()));
            List<ExpiredPiece> left = expiries.stream()
                    .filter(ExpiredPiece::isExpiredEverywhere)
                    .filter(e -> !tombstoned.contains(e.piece()))
                    .toList();
            if (left.isEmpty()) {
                continue;
            }
            for (Endpoint endpoint : NodeRpcClients.resolveAll(queries, queries.catalogAddresses(), site)) {
                try {
                    syncCatalog(endpoint, left, write && site == active, tombstoned);
                } catch (RemoteException e) {
                    if (e instanceof RemoteException.Refused refused) {
                        stateStore.onRefusal("catalog " + endpoint, refused);
                    }
                    LOG.debug("No tombstones at {} yet: {}", endpoint, e.getMessage());
                }
            }
        }
    }

    private void syncCatalog(Endpoint endpoint, List<ExpiredPiece> expiries, boolean write, Set<UUID> tombstoned)
            throws RemoteException {
        var catalog = rpcClients.catalog(endpoint);
        for (ExpiredPiece expiry : expiries) {
            Optional<CatalogPiece> found = catalog.get(expiry.piece());
            if (found.isEmpty()) {
                continue;
            }
            if (found.get().forgotten().isEmpty() && write) {
                var _ = catalog.forget(expiry.piece(), truncate(expiry.reason()));
                tombstoned.add(expiry.piece());
            } else if (found.get().forgotten().isPresent()) {
                tombstoned.add(expiry.piece());
            }
        }
    }

    private static String truncate(String reason) {
        return reason.substring(0, Math.min(reason.length(), MAX_REASON_CHARS));
    }

    /** Whether the catalog of a site was seen to have a piece's tombstone. */
    boolean hasTombstone(Site site, UUID piece) {
        return Objects.requireNonNull(tombstonesBySite.get(site)).contains(piece);
    }

    /** Stops tracking pieces whose deletion is complete. */
    void forget(List<UUID> pieces) {
        tombstonesBySite.values().forEach(set -> pieces.forEach(set::remove));
    }
}
