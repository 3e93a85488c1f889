package io.holdfast.node.state;

import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.api.BackupMark;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.ExpiredPiece;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.UndoCopy;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Completes a catalog row with what only the cluster state knows: expiry, mark, and machine in service. Pure. */
public final class BackupFactsReader {
    private BackupFactsReader() {}

    public static BackupFacts of(ClusterState state, CatalogRecord row) {
        Map<String, String> fields = new TreeMap<>(row.optional());
        // Do not trust these fields: a rebuilt row has whatever an agent wrote into the header.
        fields.remove(BackupMark.FIELD);
        fields.remove(BackupFacts.UNCONFIRMED);
        fields.remove(BackupFacts.UNCLEAN);
        BackupMarks marks = BackupMarks.of(state, row.client());
        marks.uncleanStates(row).ifPresent(range -> fields.put(BackupFacts.UNCLEAN, range.text()));
        marks.markOf(row).filter(_ -> !UndoCopy.is(row)).ifPresent(mark -> fields.put(BackupMark.FIELD, mark.word()));
        List<String> unconfirmed = MachinesInService.of(state, row.client()).unconfirmedSources(row);
        if (!unconfirmed.isEmpty()) {
            fields.put(BackupFacts.UNCONFIRMED, String.join("\n", unconfirmed));
        }
        return new BackupFacts(row.dataPiece(), row.type(), row.backupTimeMicros(), stateOf(state, row), fields);
    }

    /** Whether a job has made a backup that is suspect, bad or unconfirmed. */
    public static boolean hasWarning(ClusterState state, JobRecord job) {
        return isUnconfirmed(state, job)
                || job.row()
                        .filter(row -> !BackupMarks.of(state, row.client()).isCleanAt(BackupMarks.timeOf(row)))
                        .isPresent();
    }

    /** Whether a job has made a backup that is unconfirmed for any source. */
    public static boolean isUnconfirmed(ClusterState state, JobRecord job) {
        return job.row()
                .filter(row -> !MachinesInService.of(state, row.client())
                        .unconfirmedSources(row)
                        .isEmpty())
                .isPresent();
    }

    private static String stateOf(ClusterState state, CatalogRecord row) {
        if (state.expiry(row.piece()).filter(ExpiredPiece::isExpiredEverywhere).isPresent()) {
            return "EXPIRED";
        }
        if (state.pendingExpiry(row.piece()).isPresent()) {
            return "ENDING";
        }
        Optional<JobRecord> job = StateQueries.jobIdOf(row).flatMap(state::job);
        if (job.isPresent() && state.lostPieces().contains(job.get().id())) {
            return "LOST";
        }
        return job.filter(maker -> maker.recovered() && !maker.isContinuous()).isPresent()
                ? "RECOVERED_FROM_DIVERGENCE"
                : "NORMAL";
    }
}
