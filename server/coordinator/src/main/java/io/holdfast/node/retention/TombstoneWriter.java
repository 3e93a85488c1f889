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
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Writes the tombstones of expired pieces into the catalogs, and tracks their replication. Thread-safe; blocks. */
final class TombstoneWriter {
    private static final Logger LOG = LoggerFactory.getLogger(TombstoneWriter.class);
    private static final int MAX_REASON = 1_000;

    private final RaftClusterStateStore log;
    private final NodeRpcClients peers;

    /** The pieces whose tombstone was seen in each site's catalogs. Safe to cache, because tombstones are permanent. */
    private final Map<Site, Set<UUID>> buried = new EnumMap<>(Site.class);

    TombstoneWriter(RaftClusterStateStore log, NodeRpcClients peers) {
        this.log = log;
        this.peers = peers;
        for (Site site : Site.values()) {
            buried.put(site, ConcurrentHashMap.newKeySet());
        }
    }

    /**
     * Writes tombstones to the active catalogs for pieces expired at both sites, and checks their replication. Pass only
     * expiries that would survive a forced failover.
     */
    void bury(StateQueries lookup, List<ExpiredPiece> expiries) {
        tombstones(lookup, expiries, true);
    }

    /** Checks which sites have the tombstones of these expiries, without writing any. */
    void look(StateQueries lookup, List<ExpiredPiece> expiries) {
        tombstones(lookup, expiries, false);
    }

    private void tombstones(StateQueries lookup, List<ExpiredPiece> expiries, boolean write) {
        Site active = lookup.state().epoch().site();
        for (Site site : List.of(active, active.peer())) {
            Set<UUID> there = java.util.Objects.requireNonNull(buried.get(site));
            expiries.stream().filter(ExpiredPiece::isUnlisted).forEach(e -> there.add(e.piece()));
            List<ExpiredPiece> left =
                    expiries.stream()
                            .filter(ExpiredPiece::isEverywhere)
                            .filter(e -> !there.contains(e.piece()))
                            .toList();
            if (left.isEmpty()) {
                continue;
            }
            for (Endpoint endpoint : NodeRpcClients.at(lookup, lookup.catalogAddresses(), site)) {
                try {
                    bury(endpoint, left, write && site == active, there);
                } catch (RemoteException e) {
                    if (e instanceof RemoteException.Refused refused) {
                        log.refusedBy("catalog " + endpoint, refused);
                    }
                    LOG.debug("No tombstones at {} yet: {}", endpoint, e.getMessage());
                }
            }
        }
    }

    private void bury(
            Endpoint endpoint, List<ExpiredPiece> expiries, boolean write, Set<UUID> there)
            throws RemoteException {
        var catalog = peers.catalog(endpoint);
        for (ExpiredPiece expiry : expiries) {
            Optional<CatalogPiece> found = catalog.get(expiry.piece());
            if (found.isEmpty()) {
                continue;
            }
            if (found.get().forgotten().isEmpty() && write) {
                var _ = catalog.forget(expiry.piece(), cut(expiry.reason()));
                there.add(expiry.piece());
            } else if (found.get().forgotten().isPresent()) {
                there.add(expiry.piece());
            }
        }
    }

    private static String cut(String reason) {
        return reason.substring(0, Math.min(reason.length(), MAX_REASON));
    }

    /** Whether the catalog of a site was seen to have a piece's tombstone. */
    boolean isBuried(Site site, UUID piece) {
        return java.util.Objects.requireNonNull(buried.get(site)).contains(piece);
    }

    /** Stops tracking pieces whose deletion is complete. */
    void settled(List<UUID> pieces) {
        buried.values().forEach(set -> pieces.forEach(set::remove));
    }
}
