package io.holdfast.node.retention;

import io.holdfast.catalog.CatalogFilter;
import io.holdfast.catalog.CatalogPiece;
import io.holdfast.catalog.CatalogRow;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.state.CatalogResponses;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.stores.StoreGcClients;
import io.holdfast.replication.pool.PoolMemberClient;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.ExpiredPiece;
import io.holdfast.replication.state.ReplicationWaitRules;
import io.holdfast.replication.state.StateCommand;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds complete pieces in a store that neither a catalog nor a job refers to. They remain GC roots, since a catalog can lose rows;
 * only an operator can expire them.
 */
final class OrphanPieceFinder {
    private static final Logger LOG = LoggerFactory.getLogger(OrphanPieceFinder.class);

    private OrphanPieceFinder() {}

    /**
     * A client's backups that the active site's catalogs do not list.
     *
     * @param unlisted pieces that no catalog of either site lists
     * @param passiveOnly rows of the passive site whose pieces no store of the active site has
     */
    record Found(List<PieceHeader> unlisted, List<CatalogRow> passiveOnly) {}

    /** Searches the reachable stores. All catalogs of both sites must respond, since one may be new and incomplete. Blocks. */
    static Found find(NodeRpcClients rpcClients, StateQueries queries, UUID client) {
        Set<ChunkId> known = new HashSet<>(
                headers(CatalogResponses.pieces(rpcClients, queries).requireAll()));
        Map<ChunkId, CatalogRow> passiveOnly = new LinkedHashMap<>();
        listAtPassiveSite(rpcClients, queries, client).stream()
                .map(CatalogPiece::row)
                .filter(row -> known.add(row.header()))
                .forEach(row -> passiveOnly.put(row.header(), row));
        List<PieceHeader> found = new ArrayList<>();
        for (StoreGcClients.Store store : StoreGcClients.stores(queries)) {
            boolean active = store.site() == queries.activeSite();
            try {
                PoolMemberClient storage = rpcClients.poolMember(store.endpoint());
                for (ChunkId id : storage.pieces()) {
                    if (active) {
                        passiveOnly.remove(id);
                    }
                    Optional<PieceHeader> piece = known.contains(id) ? Optional.empty() : storage.piece(id);
                    piece.filter(one -> one.id().equals(id) && known.add(id))
                            .filter(one -> one.record().client().equals(client))
                            .ifPresent(found::add);
                }
            } catch (IOException e) {
                LOG.warn("The backups at {} were not checked: {}", store.endpoint(), e.getMessage());
                if (active) {
                    passiveOnly.clear();
                }
            }
        }
        return new Found(found, List.copyOf(passiveOnly.values()));
    }

    private static List<CatalogPiece> listAtPassiveSite(NodeRpcClients rpcClients, StateQueries queries, UUID client) {
        return CatalogResponses.queryPassiveSite(
                        rpcClients,
                        queries,
                        catalog -> catalog.listAll(CatalogFilter.all().withClient(client)))
                .requireAll();
    }

    private static List<ChunkId> headers(List<CatalogPiece> listed) {
        return listed.stream().map(one -> one.row().header()).toList();
    }

    /** Returns the passive site's rows that can be expired: a revoked client's backups that were never protected. Pure. */
    static List<CatalogRow> expirablePassiveRows(List<CatalogRow> passiveOnly, ClusterState state, long nowMicros) {
        ReplicationWaitRules awaited = new ReplicationWaitRules(state);
        return passiveOnly.stream()
                .filter(row -> StateQueries.jobIdOf(row.record())
                        .flatMap(state::job)
                        .filter(job -> job.isUnprotectedPiece() && !awaited.isAwaited(job))
                        .isPresent())
                .filter(row -> nowMicros >= RetentionService.lockedUntilMicros(row.record()))
                .filter(row -> state.holdOn(row.piece(), row.record().client()).isEmpty())
                .filter(row -> state.pendingExpiry(row.piece()).isEmpty()
                        && state.expiry(row.piece()).isEmpty())
                .toList();
    }

    /**
     * Returns the due pieces that may still expire. Cancels the expiry of an unlisted piece that a catalog or job now refers
     * to. While a catalog is unreachable, all unlisted pieces wait. Blocks.
     */
    static List<StateCommand.Expiring> recheckDue(
            RaftClusterStateStore stateStore, NodeRpcClients rpcClients, List<StateCommand.Expiring> due) {
        Map<Boolean, List<StateCommand.Expiring>> unlisted = due.stream()
                .collect(Collectors.partitioningBy(one -> one.piece().equals(ExpiredPiece.unlistedId(one.header()))));
        List<StateCommand.Expiring> frames = unlisted.getOrDefault(true, List.of());
        List<StateCommand.Expiring> ending = new ArrayList<>(unlisted.getOrDefault(false, List.of()));
        StateQueries queries = stateStore.queries();
        try {
            Set<ChunkId> known = new HashSet<>();
            for (UUID client : frames.stream()
                    .map(StateCommand.Expiring::client)
                    .distinct()
                    .toList()) {
                known.addAll(headers(
                        CatalogResponses.pieces(rpcClients, queries, client).requireAll()));
                known.addAll(headers(listAtPassiveSite(rpcClients, queries, client)));
                stateStore
                        .state()
                        .jobsOf(client)
                        .forEach(job -> job.pieceHeader().ifPresent(known::add));
            }
            for (StateCommand.Expiring frame : frames) {
                if (known.contains(frame.header())) {
                    stateStore.submit(new StateCommand.TakeBack(
                            List.of(frame.piece()), "retention", "it is known as a backup by now"));
                } else {
                    ending.add(frame);
                }
            }
        } catch (ApiException e) {
            LOG.info("Backups that no catalog listed will expire later: {}", e.getMessage());
        }
        // An expiry may have been cancelled during the queries.
        ClusterState now = stateStore.state();
        return ending.stream()
                .filter(one -> now.pendingExpiry(one.piece()).isPresent())
                .toList();
    }

    /**
     * Returns the unlisted pieces that can be expired and are not yet. Skips pieces of known jobs, which are recorded or
     * collected anyway, and pieces whose job a lost site may still hand over. Pure.
     *
     * @param state must have been read after the pieces were found
     */
    static List<StateCommand.Expiring> expirableOrphans(
            List<PieceHeader> found, ClusterState state, long nowMicros, String reason) {
        return found.stream()
                .filter(piece -> !piece.part() && state.job(piece.job()).isEmpty())
                .filter(piece -> state.forcedFailoverMicros() == 0 || state.isJobDropped(piece.job()))
                .filter(piece -> nowMicros >= RetentionService.lockedUntilMicros(piece.record()))
                .filter(piece -> state.holdOn(
                                piece.record().piece(), piece.record().client())
                        .isEmpty())
                .map(piece -> new StateCommand.Expiring(
                        ExpiredPiece.unlistedId(piece.id()),
                        piece.id(),
                        piece.record().client(),
                        Optional.empty(),
                        reason))
                .filter(one -> state.pendingExpiry(one.piece()).isEmpty()
                        && state.expiry(one.piece()).isEmpty())
                .toList();
    }
}
