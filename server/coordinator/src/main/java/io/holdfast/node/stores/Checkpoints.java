package io.holdfast.node.stores;

import io.holdfast.catalog.CatalogRow;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Continuous;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Turns the last checkpoint of a continuous job into a backup, if a crash, failover, site return or recovery left the job without one.
 * The backup gets a job of its own, so that it cannot conflict with the other site's outcome of the same job.
 */
public final class Checkpoints {
    private Checkpoints() {}

    /** Whether a piece is an intermediate checkpoint rather than its job's final piece. */
    public static boolean isCheckpoint(PieceHeader piece) {
        return !piece.part()
                && Continuous.isOf(piece.record())
                && !JobPlanner.pieceIdFor(piece.job()).equals(piece.record().piece());
    }

    /** Returns whichever of a job's two pieces reaches further. */
    public static PieceHeader later(PieceHeader one, PieceHeader other) {
        return Continuous.BY_EXTENT.compare(one.record(), other.record()) > 0 ? one : other;
    }

    /** A checkpoint's row. It is made of the header alone, so that both sites would write the same one. */
    public static CatalogRow row(PieceHeader checkpoint) {
        CatalogRecord original = checkpoint.record();
        Map<String, String> fields = new TreeMap<>(original.optional());
        fields.put("job", JobPlanner.pieceIdFor(original.piece()).toString());
        fields.put("files", Long.toString(CatalogRowBuilder.fileCount(original)));
        fields.put("root", checkpoint.root().toString());
        // A job that is reconstructed from this row takes its piece id from the location.
        String location = original.location().replaceFirst("piece:[0-9a-f-]{36}", "piece:" + original.piece());
        return new CatalogRow(
                new CatalogRecord(
                        original.piece(),
                        original.client(),
                        original.clientName(),
                        original.dataPiece(),
                        original.type(),
                        original.owner(),
                        location,
                        original.backupTimeMicros(),
                        original.expiryMicros(),
                        Math.clamp(original.sizeBytes(), 0, 1L << 50),
                        original.originCatalog(),
                        fields),
                checkpoint.id());
    }

    /** Builds the job record for a checkpoint's {@link #row}; empty if its client is gone. */
    public static Optional<JobRecord> jobOf(ClusterState state, CatalogRow row) {
        return CatalogRowBuilder.jobOf(state, row, "What was stored when its job was interrupted.");
    }
}
