package io.holdfast.node.service;

import io.holdfast.node.api.CatalogApi;
import io.holdfast.node.api.Requests;
import io.holdfast.node.jobs.Protector;
import io.holdfast.node.state.ClusterLog;
import io.holdfast.node.state.Peers;
import io.holdfast.node.state.RecordView;

/** All catalogs as one, as the leader sees them; as this node does, when no leader answers. Thread-safe; blocks. */
public final class PieceLists implements CatalogApi {
    private final Serving serving;
    private final PieceService pieces;

    /** Of a node. */
    public PieceLists(
            Serving serving, ClusterLog log, Peers peers, Protector protector, Status status) {
        this.serving = serving;
        this.pieces = new PieceService(() -> seeded(log), peers, protector, status);
    }

    /** Refuses while this node has no record: that is not a cluster without pieces. */
    private static RecordView seeded(ClusterLog log) {
        RecordView lookup = RecordView.in(log.state());
        var _ = lookup.mbr();
        return lookup;
    }

    @Override
    public PieceList listPieces(Requests.PieceFilter filter) {
        return serving.read(leader -> leader.listPieces(filter), () -> pieces.list(filter));
    }
}
