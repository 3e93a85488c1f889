package io.holdfast.node.jobs;

import com.google.common.base.Suppliers;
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
import io.holdfast.standard.Continuous;
import io.holdfast.standard.FileChanges;
import io.holdfast.standard.Micros;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BiPredicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Applies the {@link RansomwareRule} to a new backup, and marks it. Blocks; thread-safe. */
public record SuspectBackupMarker(RaftClusterStateStore stateStore, NodeRpcClients rpcClients) {
    private static final Logger LOG = LoggerFactory.getLogger(SuspectBackupMarker.class);
    private static final int HISTORY_BACKUPS = 60;

    /** A source may have an hourly continuous backup beside each daily one. */
    private static final int SEARCHED_BACKUPS = 25 * HISTORY_BACKUPS;

    /** How far an agent can date an attack back, which it could otherwise use to make all of its backups suspect. */
    private static final Duration MAX_BACKDATING = Duration.ofDays(1);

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

    /** Returns the test for the checkpoints of one continuous job. It reads their history once, and only if it must. */
    public BiPredicate<CatalogRecord, JobTotals> newTest(CatalogRecord first) {
        Supplier<List<RansomwareRule.CleanBackup>> history = Suppliers.memoize(() -> history(first));
        return (checkpoint, totals) ->
                suspicionReason(checkpoint, totals, history).isPresent();
    }

    private static Optional<String> suspicionReason(
            CatalogRecord backup, JobTotals totals, Supplier<List<RansomwareRule.CleanBackup>> history) {
        return FileChanges.of(backup.optional())
                // Spares nearly all backups the query for their history.
                .filter(changes -> RansomwareRule.suspicionReason(changes, totals, List.of())
                        .isPresent())
                .flatMap(changes -> RansomwareRule.suspicionReason(changes, totals, history.get()));
    }

    /**
     * The time from which a suspect backup's data is suspect. For continuous files that is just after their last unharmed state, but
     * not before the last mark up to their end, which an operator may have set.
     */
    static long onsetMicros(CatalogRecord backup, BackupMarks marks) {
        long end = BackupMarks.timeOf(backup);
        long earliest = marks.entries().stream()
                .mapToLong(entry -> entry.timeMicros() + 1)
                .filter(time -> time <= end)
                .reduce(backup.backupTimeMicros() - Micros.of(MAX_BACKDATING), Math::max);
        long onset = Continuous.second(backup.optional(), Continuous.UNHARMED)
                .filter(_ -> FileChanges.of(backup.optional())
                        .filter(RansomwareRule::hasManyEncrypted)
                        .isPresent())
                .map(unharmed -> Micros.of(unharmed.plusSeconds(1)))
                .orElse(backup.backupTimeMicros());
        return Math.clamp(onset, earliest, end);
    }

    /** @return why the backup is suspect; empty if it is not */
    public Optional<String> markIfSuspect(CatalogRecord backup, JobTotals totals) throws InterruptedException {
        Optional<String> reason = suspicionReason(backup, totals, () -> history(backup));
        for (int i = 0; i < MAX_ATTEMPTS && reason.isPresent(); i++) {
            BackupMarks marks = BackupMarks.of(stateStore.state(), backup.client());
            BackupMarks next = marks.withSuspect(backup.piece(), onsetMicros(backup, marks), reason.get());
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
        CatalogFilter earlier = CatalogFilter.all()
                .withClient(backup.client())
                .withDataPiece(backup.dataPiece())
                .between(Long.MIN_VALUE, backup.backupTimeMicros());
        try {
            return new MergedCatalogReader(rpcClients, queries, queries.activeSite())
                    .newestAvailable(earlier, SEARCHED_BACKUPS).rows().stream()
                            .map(CatalogRow::record)
                            .filter(row -> row.hasSameSources(backup) && marks.isCleanAt(BackupMarks.timeOf(row)))
                            .limit(HISTORY_BACKUPS)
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
