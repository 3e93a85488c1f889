package io.holdfast.node.service;

import io.holdfast.catalog.CatalogRow;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.PoolQueries;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.stores.CatalogRowBuilder;
import io.holdfast.replication.pool.PoolMemberClient;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Endpoint;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Makes a backup of the last checkpoint of a WAL job that was cut off, as by the loss of its machine or its site. The backup gets
 * a job of its own, so that it cannot conflict with what a returning site has made of the same job.
 */
final class WalCheckpointAdopter {
    private static final String MESSAGE = "The WAL that was stored when its job was interrupted.";

    private final RaftClusterStateStore log;
    private final NodeRpcClients peers;

    WalCheckpointAdopter(RaftClusterStateStore log, NodeRpcClients peers) {
        this.log = log;
        this.peers = peers;
    }

    /** Does nothing if the job's storage has no checkpoint of it. Blocks; may be repeated. */
    void adopt(StateQueries lookup, JobRecord job) throws IOException {
        Endpoint storage = lookup.physical(job.job().pairs().getFirst().output()).endpoint();
        Optional<PieceHeader> found = lastCheckpoint(lookup, storage, job);
        if (found.isEmpty() || !peers.storage(storage).holds(job.id(), found.get().id())) {
            return;
        }
        CatalogRow row = row(found.get());
        peers.catalogOf(lookup, row.record()).record(row);
        log.submit(
                new StateCommand.PieceRecovered(
                        CatalogRowBuilder.jobOf(lookup.state(), row, MESSAGE).orElseThrow(),
                        log.lineage()));
    }

    /** Made of the header alone, so that both sites would write the same row. */
    static CatalogRow row(PieceHeader checkpoint) {
        CatalogRecord said = checkpoint.record();
        Map<String, String> fields = new TreeMap<>(said.optional());
        fields.put("job", JobPlanner.pieceFor(said.piece()).toString());
        fields.put("files", Long.toString(CatalogRowBuilder.files(said)));
        fields.put("root", checkpoint.root().toString());
        // The job that the cluster state makes of a row names its piece in the location.
        String location =
                said.location().replaceFirst("piece:[0-9a-f-]{36}", "piece:" + said.piece());
        return new CatalogRow(
                new CatalogRecord(
                        said.piece(),
                        said.client(),
                        said.clientName(),
                        said.dataPiece(),
                        said.type(),
                        said.owner(),
                        location,
                        said.backupTimeMicros(),
                        said.expiryMicros(),
                        Math.clamp(said.sizeBytes(), 0, 1L << 50),
                        said.originCatalog(),
                        fields),
                checkpoint.id());
    }

    /** Reads the store's pieces backwards, as far as a backup of its client that had ended before the job began. */
    private Optional<PieceHeader> lastCheckpoint(
            StateQueries lookup, Endpoint storage, JobRecord job) throws IOException {
        Set<ChunkId> earlier =
                lookup.state().jobsOf(job.client()).stream()
                        .filter(one -> one.isProtected() || lookup.state().hasOneSite())
                        .filter(one -> one.endedMicros() < job.openedMicros())
                        .flatMap(one -> one.pieceHeader().stream())
                        .collect(Collectors.toSet());
        IOException silent = new IOException("Storage " + storage + " has no store");
        for (Endpoint store : PoolQueries.stores(lookup.state(), storage)) {
            try {
                PoolMemberClient member = peers.member(store);
                for (ChunkId id : member.pieces().reversed()) {
                    if (earlier.contains(id)) {
                        break;
                    }
                    Optional<PieceHeader> header =
                            member.piece(id).filter(piece -> isCheckpoint(piece, job));
                    if (header.isPresent()) {
                        return header;
                    }
                }
                return Optional.empty();
            } catch (IOException e) {
                silent = e; // every member of a pool has all PIECE frames
            }
        }
        throw silent;
    }

    private static boolean isCheckpoint(PieceHeader piece, JobRecord job) {
        return !piece.part()
                && piece.job().equals(job.id())
                && !JobPlanner.pieceOf(job.job()).equals(Optional.of(piece.record().piece()));
    }
}
