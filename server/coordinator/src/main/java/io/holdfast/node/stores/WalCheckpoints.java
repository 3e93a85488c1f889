package io.holdfast.node.stores;

import io.holdfast.catalog.CatalogRow;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.WalSource;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The rule for a WAL job that has not ended with a backup, after a crash, a failover, a return or a recovery: its last checkpoint
 * becomes a backup. That gets a job of its own, so that it cannot conflict with what the other site has made of the same job.
 */
public final class WalCheckpoints {
    private WalCheckpoints() {}

    /** Whether a piece is a checkpoint, and not the one with which its job has ended. */
    public static boolean isCheckpoint(PieceHeader piece) {
        return !piece.part()
                && WalSource.isOf(piece.record())
                && !JobPlanner.pieceFor(piece.job()).equals(piece.record().piece());
    }

    /** Of two pieces of one job, the one with more WAL. */
    public static PieceHeader later(PieceHeader one, PieceHeader other) {
        return WalSource.BY_EXTENT.compare(one.record(), other.record()) > 0 ? one : other;
    }

    /** A checkpoint's row. It is made of the header alone, so that both sites would write the same one. */
    public static CatalogRow row(PieceHeader checkpoint) {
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

    /** The job that stands for a checkpoint's {@link #row}; empty without its client. */
    public static Optional<JobRecord> jobOf(ClusterState state, CatalogRow row) {
        return CatalogRowBuilder.jobOf(
                state, row, "The WAL that was stored when its job was interrupted.");
    }
}
