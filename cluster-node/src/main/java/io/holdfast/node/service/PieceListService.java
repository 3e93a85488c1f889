package io.holdfast.node.service;

import io.holdfast.node.api.CatalogApi;
import io.holdfast.node.api.Requests;
import io.holdfast.node.jobs.DrProtectionRecorder;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;

/** Lists the pieces of all catalogs, through the leader or, when none answers, from this node. Thread-safe; blocks. */
public final class PieceListService implements CatalogApi {
    private final LeaderRouter router;
    private final PieceService pieces;

    public PieceListService(
            LeaderRouter router,
            RaftClusterStateStore stateStore,
            NodeRpcClients rpcClients,
            DrProtectionRecorder protectionRecorder,
            StatusService status) {
        this.router = router;
        this.pieces =
                new PieceService(
                        () -> requireState(stateStore), rpcClients, protectionRecorder, status);
    }

    /** Throws until this node has the cluster state, so that the cluster does not appear to have no backups. */
    private static StateQueries requireState(RaftClusterStateStore stateStore) {
        StateQueries queries = StateQueries.of(stateStore.state());
        var _ = queries.mbr();
        return queries;
    }

    @Override
    public PieceList listPieces(Requests.PieceFilter filter) {
        return router.read(leader -> leader.listPieces(filter), () -> pieces.list(filter));
    }
}
