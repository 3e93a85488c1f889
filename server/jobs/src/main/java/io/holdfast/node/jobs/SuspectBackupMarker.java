package io.holdfast.node.jobs;

import io.holdfast.agent.proto.v1.ChangeCounts;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.catalog.CatalogFilter;
import io.holdfast.catalog.CatalogRow;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.state.BackupMarks;
import io.holdfast.node.state.MergedCatalogReader;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.JobTotals;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.FileChanges;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Applies the {@link RansomwareRule} to a new backup, and marks it. Blocks; thread-safe. */
record SuspectBackupMarker(RaftClusterStateStore stateStore, NodeRpcClients rpcClients) {
    private static final Logger LOG = LoggerFactory.getLogger(SuspectBackupMarker.class);
    private static final int HISTORY_BACKUPS = 60;

    /** A write is refused when an operator has set a mark at the same moment. */
    private static final int MAX_ATTEMPTS = 5;

    /** Returns the change counts that an agent reported, clamped. */
    static Optional<FileChanges> changesOf(Outcome outcome) {
        ChangeCounts counts = outcome.getChanges();
        return outcome.hasChanges()
                ? Optional.of(new FileChanges(
                        AgentReportTruncator.clampCount(counts.getAdded()),
                        AgentReportTruncator.clampCount(counts.getChanged()),
                        AgentReportTruncator.clampCount(counts.getRenamed()),
                        AgentReportTruncator.clampCount(counts.getDeleted()),
                        AgentReportTruncator.clampCount(counts.getEncrypted()),
                        counts.getPartial()))
                : Optional.empty();
    }

    /** @return why the backup is suspect; empty if it is not */
    Optional<String> markIfSuspect(CatalogRecord backup, JobTotals totals) throws InterruptedException {
        Optional<String> reason = FileChanges.of(backup.optional())
                // Spares nearly all backups the query for their history.
                .filter(changes -> RansomwareRule.suspicionReason(changes, totals, List.of())
                        .isPresent())
                .flatMap(changes -> RansomwareRule.suspicionReason(changes, totals, history(backup)));
        for (int i = 0; i < MAX_ATTEMPTS && reason.isPresent(); i++) {
            BackupMarks marks = BackupMarks.of(stateStore.state(), backup.client());
            BackupMarks next = marks.withSuspect(backup.piece(), backup.backupTimeMicros(), reason.get());
            if (next.equals(marks)) {
                break;
            }
            stateStore.submitWhileLeading(next.toCommand(), UUID.randomUUID());
        }
        return reason;
    }

    private List<RansomwareRule.CleanBackup> history(CatalogRecord backup) {
        StateQueries queries = stateStore.queries();
        BackupMarks marks = BackupMarks.of(queries.state(), backup.client());
        CatalogFilter earlier =
                CatalogFilter.all().withClient(backup.client()).between(Long.MIN_VALUE, backup.backupTimeMicros());
        try {
            return new MergedCatalogReader(rpcClients, queries, queries.activeSite())
                    .newestAvailable(earlier, HISTORY_BACKUPS).rows().stream()
                            .map(CatalogRow::record)
                            .filter(row -> row.hasSameSources(backup) && marks.isCleanAt(row.backupTimeMicros()))
                            .flatMap(row -> FileChanges.of(row.optional())
                                    .map(changes -> new RansomwareRule.CleanBackup(
                                            changes,
                                            marks.directMark(row.piece()).isPresent()))
                                    .stream())
                            .toList();
        } catch (ApiException e) {
            LOG.warn("Backup {} is judged without its history: {}", backup.piece(), e.getMessage());
            return List.of();
        }
    }
}
