package io.holdfast.node.jobs;

import static io.holdfast.node.jobs.AgentOutcomes.isComplete;
import static io.holdfast.node.jobs.AgentOutcomes.withNote;
import static io.holdfast.node.jobs.AgentOutcomes.withWarning;

import com.google.common.base.Suppliers;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.common.TerminalEscaper;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.CatalogOmissions;
import io.holdfast.node.state.BackupFactsReader;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.RestoreSpec;
import io.holdfast.standard.Source;
import io.holdfast.transport.wire.RemoteException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;

/** Adds to a restore's outcome what its agent cannot know, such as the sources that its backup lacks. Blocks; thread-safe. */
record RestoreWarnings(RaftClusterStateStore stateStore, NodeRpcClients rpcClients) {
    /** Changes only the outcome of a completed restore. */
    Outcome addTo(JobRecord job, Outcome reported) {
        if (!isComplete(reported) || job.isBackup()) {
            return reported;
        }
        Outcome outcome = NamedSourcePlanner.unrestoredDumpsNote(stateStore.state(), job)
                .map(note -> withNote(reported, note))
                .orElse(reported);
        Supplier<Optional<CatalogRecord>> backup = Suppliers.memoize(() -> restoredBackup(job));
        if (reported.getLeftOut() == 0) {
            outcome = withCatalogOmissions(backup.get(), outcome);
        }
        List<String> without = RestoreSpec.of(job.job()).without();
        if (JobPlanner.isSystemRestore(job.output())) {
            outcome = withFolderGaps(backup.get(), outcome);
            // That warning has named the missing folders.
            without = without.stream().filter(Source::isNamed).toList();
        }
        for (LateBackupAdvice late :
                LateBackupAdvice.of(stateStore.state(), InPlaceRestores.overwrittenBackups(stateStore.state(), job))) {
            outcome = withWarning(outcome, 1, late.text());
        }
        return without.isEmpty()
                ? outcome
                : withWarning(
                        outcome,
                        without.size(),
                        MissingSourceDetector.restoreWarning(stateStore.state(), job, without));
    }

    /** Adds the omissions that the catalog lists. Needed because older agents and manifests report none. */
    private static Outcome withCatalogOmissions(Optional<CatalogRecord> backup, Outcome outcome) {
        CatalogRecord row = backup.orElse(null);
        if (row == null) {
            return withNote(outcome, "The catalog did not say whether the backup is complete; see: holdfast backups");
        }
        CatalogOmissions omissions = new CatalogOmissions(row.type(), row.optional());
        return omissions
                .warning()
                .map(warning -> withWarning(outcome, 1, warning))
                .or(() -> omissions.note().map(note -> withNote(outcome, note)))
                .orElse(outcome);
    }

    /** Warns if a system's restore has written a folder that is outdated or incomplete, or if that is unknown. */
    private Outcome withFolderGaps(Optional<CatalogRecord> backup, Outcome outcome) {
        CatalogRecord row = backup.orElse(null);
        if (row == null) {
            return withWarning(
                    outcome,
                    1,
                    "It is unknown whether the backup has the current files of all folders; see: holdfast backups");
        }
        String client = stateStore
                .queries()
                .client(row.client())
                .map(StateQueries.Client::name)
                .orElse(row.clientName());
        return BackupFactsReader.of(stateStore.state(), row)
                .folderGaps()
                .map(gaps ->
                        "The backup %s. After the reboot, restore that from another backup: holdfast restore %s --target PATH --overwrite changed"
                                .formatted(
                                        AgentReportTruncator.truncateLine(gaps),
                                        TerminalEscaper.shellQuote(client + ":PATH")))
                .map(warning -> withWarning(outcome, 1, warning))
                .orElse(outcome);
    }

    /** Empty if the cluster state has forgotten the backup's job, and no catalog answers. */
    private Optional<CatalogRecord> restoredBackup(JobRecord restore) {
        UUID piece = restore.piece().orElseThrow();
        Optional<CatalogRecord> known =
                JobPlanner.findBackupJob(stateStore.state(), piece).flatMap(JobRecord::row);
        try {
            return known.isPresent()
                    ? known
                    : Optional.of(JobOrderFactory.restoredRow(rpcClients, stateStore.queries(), restore)
                            .record());
        } catch (RemoteException | ApiException e) {
            return Optional.empty();
        }
    }
}
