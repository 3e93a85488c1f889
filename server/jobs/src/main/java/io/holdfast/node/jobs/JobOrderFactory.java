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
    private final NodeRpcClients rpcClients;

    JobOrderFactory(NodeRpcClients rpcClients) {
        this.rpcClients = rpcClients;
    }

    /** Returns the agent's order for an open job, with its ticket. */
    JobOrder create(StateQueries queries, JobRecord job) throws RemoteException {
        if (job.isBackup()) {
            JobOrder.Builder order =
                    JobPlanner.backupOrder(queries, job, rpcClients.context()).toBuilder();
            TicketBody.Builder ticket =
                    BasePieceLookup.addBasePieces(
                            JobPlanner.backupTicket(queries, job),
                            queries,
                            rpcClients,
                            job.client());
            new ComparisonPlanner(queries, rpcClients, job).addTo(order.getBackupBuilder(), ticket);
            return withTicket(order.build(), ticket, order.getOutput());
        }
        UUID piece = JobPlanner.pieceOf(job.job()).orElseThrow();
        CatalogRow row = rpcClients.catalogRow(queries, piece);
        JobOrder order =
                JobPlanner.restoreOrder(
                        queries, job, row.record(), row.header(), rpcClients.context());
        // A dry run of a database restore needs content: it reads the dump's metadata.
        boolean namesOnly =
                order.getRestore().getDryRun()
                        && !Source.isNamed(Source.place(job.job().pairs().getFirst().output()));
        return withTicket(
                order,
                JobPlanner.readTicket(
                                job.id(),
                                JobPlanner.clientOf(queries, job),
                                JobPlanner.domainKeyOf(queries, row.record()).domain(),
                                row.header())
                        .setNamesOnly(namesOnly),
                order.getInput());
    }

    private JobOrder withTicket(JobOrder order, TicketBody.Builder ticket, String storage) {
        return order.toBuilder()
                .setTicket(rpcClients.signTicket(ticket, Identifier.parse(storage).endpoint()))
                .build();
    }
}
