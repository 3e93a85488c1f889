package io.holdfast.node.jobs;

import io.holdfast.agent.proto.v1.JobOrder;
import io.holdfast.agent.proto.v1.TicketBody;
import io.holdfast.catalog.CatalogRow;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Source;
import io.holdfast.transport.wire.RemoteException;
import java.util.UUID;

/** Completes the orders that {@link JobPlanner} makes with catalog rows and signed tickets. */
final class JobOrderFactory {
    private final NodeRpcClients peers;

    JobOrderFactory(NodeRpcClients peers) {
        this.peers = peers;
    }

    /** Returns the agent's order for an open job, with its ticket. */
    JobOrder of(StateQueries lookup, JobRecord job) throws RemoteException {
        if (job.isBackup()) {
            JobOrder.Builder order =
                    JobPlanner.backupOrder(lookup, job, peers.context()).toBuilder();
            TicketBody.Builder ticket =
                    BasePieceLookup.into(
                            JobPlanner.backupTicket(lookup, job), lookup, peers, job.client());
            new ComparisonPlanner(lookup, peers, job).addTo(order.getBackupBuilder(), ticket);
            return withTicket(order.build(), ticket, order.getOutput());
        }
        UUID piece = JobPlanner.pieceOf(job.job()).orElseThrow();
        CatalogRow row = peers.catalogRow(lookup, piece);
        JobOrder order =
                JobPlanner.restoreOrder(lookup, job, row.record(), row.header(), peers.context());
        // A dry run of a database restore needs content: it reads the dump's metadata.
        boolean namesOnly =
                order.getRestore().getDryRun()
                        && !Source.isNamed(Source.place(job.job().pairs().getFirst().output()));
        return withTicket(
                order,
                JobPlanner.readTicket(
                                job.id(),
                                JobPlanner.clientOf(lookup, job),
                                JobPlanner.keyOf(lookup, row.record()).domain(),
                                row.header())
                        .setNamesOnly(namesOnly),
                order.getInput());
    }

    private JobOrder withTicket(JobOrder order, TicketBody.Builder ticket, String storage) {
        return order.toBuilder()
                .setTicket(peers.ticket(ticket, Identifier.parse(storage).endpoint()))
                .build();
    }
}
