package io.holdfast.node.retention;

import io.holdfast.catalog.CatalogFilter;
import io.holdfast.catalog.CatalogPiece;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.state.CatalogResponses;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.stores.CatalogRowBuilder;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.ReplicationWaitRules;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Identifier;
import io.holdfast.transport.wire.RemoteException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Adopts backups that a catalog lists but whose job has no piece in the cluster state, because the leader was lost between the two
 * writes. Otherwise GC would delete the piece, and its dangling row would block every new catalog and store. This is safe, since
 * the storage confirmed the piece before the row was written. One lookup per row.
 */
final class OrphanCatalogRowAdopter {
    private static final Logger LOG = LoggerFactory.getLogger(OrphanCatalogRowAdopter.class);

    private OrphanCatalogRowAdopter() {}

    /**
     * Adopts the passive site's rows of revoked clients. Nothing waits for their replication, and a row without a job would
     * eventually count as protected. Skipped until a lost site has been reconciled.
     */
    static void adoptFromPassiveSite(RaftClusterStateStore stateStore, NodeRpcClients rpcClients) {
        StateQueries queries = stateStore.queries();
        if (queries.state().forcedFailoverMicros() != 0) {
            return;
        }
        for (UUID client : new ReplicationWaitRules(queries.state()).revokedClients()) {
            CatalogResponses<CatalogPiece> asked = CatalogResponses.queryPassiveSite(
                    rpcClients,
                    queries,
                    catalog -> catalog.listAll(CatalogFilter.all().withClient(client)));
            adopt(
                    stateStore,
                    rpcClients,
                    asked.found(),
                    row -> queries.addressAt(
                            row.endpoint(), queries.activeSite().peer()));
            if (!asked.failures().isEmpty()) {
                return;
            }
        }
    }

    /** Adds the listed orphans to the cluster state, if their store still has them. */
    static void adopt(RaftClusterStateStore stateStore, NodeRpcClients rpcClients, List<CatalogPiece> listed) {
        StateQueries queries = stateStore.queries();
        adopt(
                stateStore,
                rpcClients,
                listed,
                row -> Optional.of(queries.toPhysical(row).endpoint()));
    }

    private static void adopt(
            RaftClusterStateStore stateStore,
            NodeRpcClients rpcClients,
            List<CatalogPiece> listed,
            Function<Identifier, Optional<Endpoint>> stores) {
        for (JobRecord job : unrecordedJobs(stateStore.state(), listed)) {
            try {
                Optional<Endpoint> store =
                        stores.apply(Identifier.parse(job.row().orElseThrow().location()));
                // This call also clears any GC marks on the piece.
                if (store.isPresent()
                        && rpcClients
                                .storage(store.get())
                                .holds(job.id(), job.pieceHeader().orElseThrow())) {
                    stateStore.submit(new StateCommand.PieceRecovered(job, stateStore.lineage()));
                } else {
                    LOG.warn(
                            "Backup {} is listed, and not in its store. See: holdfast expire --help",
                            job.row().orElseThrow().piece());
                }
            } catch (RemoteException | ApiException e) {
                LOG.info("The backup of job {} will be registered later: {}", job.id(), e.getMessage());
            }
        }
    }

    /** Reconstructs the job records of listed pieces that the cluster state lacks. Pure. */
    static List<JobRecord> unrecordedJobs(ClusterState state, List<CatalogPiece> listed) {
        ReplicationWaitRules awaited = new ReplicationWaitRules(state);
        return listed.stream()
                .filter(piece -> piece.forgotten().isEmpty())
                .map(CatalogPiece::row)
                .filter(row -> state.expiry(row.piece()).isEmpty())
                .filter(row -> StateQueries.jobIdOf(row.record())
                        .filter(id -> state.job(id)
                                .map(job -> job.state() != JobState.OPEN
                                        && !job.state().isComplete())
                                .orElseGet(() -> awaited.isRevokedSince(
                                                row.record().client(),
                                                row.record().backupTimeMicros())
                                        && state.forcedFailoverMicros() == 0
                                        && !state.isJobDropped(id)))
                        .isPresent())
                .flatMap(row -> CatalogRowBuilder.jobOf(
                        state,
                        row,
                        "Stored and listed just before the job was interrupted; its agent's report is lost.")
                        .stream())
                .toList();
    }
}
