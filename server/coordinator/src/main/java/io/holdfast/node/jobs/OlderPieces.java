package io.holdfast.node.jobs;

import io.holdfast.agent.proto.v1.TicketBody;
import io.holdfast.catalog.CatalogFilter;
import io.holdfast.catalog.CatalogRow;
import io.holdfast.chunk.ChunkId;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.state.AllCatalogs;
import io.holdfast.node.state.Peers;
import io.holdfast.node.state.RecordView;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.transport.wire.Wire;
import java.util.List;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets a backup build on pieces whose jobs the record has forgotten. Among thousands of clients, one that is backed up weekly has
 * no job left there; a ticket without its pieces would make it read and send everything again.
 */
final class OlderPieces {
    private static final Logger LOG = LoggerFactory.getLogger(OlderPieces.class);
    private static final int MOST = 8;

    private OlderPieces() {}

    /** The same ticket, with the client's newest pieces from the catalogs where the record has no complete backup of it any more. Blocks. */
    static TicketBody.Builder into(
            TicketBody.Builder ticket, RecordView lookup, Peers peers, UUID client) {
        ClusterState state = lookup.state();
        if (state.backedMicros(client).isEmpty()
                || state.jobsOf(client).stream().anyMatch(JobRecord::isGoodBackup)) {
            return ticket;
        }
        try {
            List<ChunkId> headers =
                    new AllCatalogs(peers, lookup, state.epoch().site())
                            .known(CatalogFilter.all().ofClient(client), MOST).rows().stream()
                                    .filter(row -> state.expiry(row.piece()).isEmpty())
                                    .map(CatalogRow::header)
                                    .toList();
            return ticket.setPieces(ticket.getPieces().concat(Wire.bytes(headers)));
        } catch (ApiException e) {
            LOG.warn("The backup of client {} sends everything again: {}", client, e.getMessage());
            return ticket;
        }
    }
}
