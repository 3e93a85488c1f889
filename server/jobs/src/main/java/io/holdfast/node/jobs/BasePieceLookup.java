package io.holdfast.node.jobs;

import io.holdfast.agent.proto.v1.TicketBody;
import io.holdfast.catalog.CatalogRow;
import io.holdfast.chunk.ChunkId;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.api.BackupQuery;
import io.holdfast.node.state.MergedCatalogReader;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.transport.wire.WireCodec;
import java.util.List;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds base pieces for a backup among those whose jobs the cluster state has dropped. Among thousands of clients, one that is backed up
 * weekly has no job left there; a ticket without its pieces would make it read and send everything again.
 */
final class BasePieceLookup {
    private static final Logger LOG = LoggerFactory.getLogger(BasePieceLookup.class);
    private static final int MAX_BASE_PIECES = 8;

    private BasePieceLookup() {}

    /**
     * Adds the client's newest pieces from the catalogs to a ticket, if the cluster state has dropped all its good backups.
     * Blocks.
     */
    static TicketBody.Builder addBasePieces(
            TicketBody.Builder ticket, StateQueries queries, NodeRpcClients rpcClients, UUID client) {
        ClusterState state = queries.state();
        if (state.lastGoodBackupMicros(client).isEmpty()
                || state.jobsOf(client).stream().anyMatch(JobRecord::isGoodBackup)) {
            return ticket;
        }
        try {
            List<ChunkId> headers = new MergedCatalogReader(
                            rpcClients, queries, state.epoch().site())
                    .history(client)
                    .filter(row -> state.expiry(row.piece()).isEmpty()
                            && BackupQuery.UNDATED.matches(BackupFacts.of(row.record())))
                    .limit(MAX_BASE_PIECES)
                    .map(CatalogRow::header)
                    .toList();
            return ticket.setPieces(ticket.getPieces().concat(WireCodec.bytes(headers)));
        } catch (ApiException e) {
            LOG.warn("The backup of client {} sends everything again: {}", client, e.getMessage());
            return ticket;
        }
    }
}
