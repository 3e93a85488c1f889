package io.holdfast.node.jobs;

import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.api.Moment;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Site;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * A backup that came back from a lost site after the client's other machine had entered service without it. A restore on the way home
 * would overwrite its changes. Pure.
 *
 * @param sources those for which its machine has not been in service since
 */
public record LateBackup(CatalogRecord row, List<String> sources) {
    /** The newest one of each client. */
    public static Stream<LateBackup> all(ClusterState state) {
        return state.reports().isEmpty()
                ? Stream.empty()
                : StateQueries.in(state).clients().stream()
                        .filter(client -> client.view().drAddress().isPresent())
                        .flatMap(client -> of(state, client.id()).limit(1));
    }

    /** Those of a client, newest first. WAL is left out: that of any interrupted job counts as recovered. */
    public static Stream<LateBackup> of(ClusterState state, UUID client) {
        return state.jobsOf(client).stream()
                .filter(job -> job.recovered() && job.isLiveBackup() && job.expiredMicros() == 0)
                .flatMap(job ->
                        job.row().stream()
                                .map(row ->
                                        new LateBackup(
                                                row, missed(state, job, BackupFacts.of(row)))))
                .filter(late -> !late.sources().isEmpty());
    }

    private static List<String> missed(ClusterState state, JobRecord job, BackupFacts backup) {
        if (state.reports().stream()
                .noneMatch(report -> report.epoch().compareTo(job.epoch()) >= 0)) {
            return List.of();
        }
        MachinesInService machines = MachinesInService.of(state, job.client());
        Site machine = backup.machine().orElse(Site.LOCAL);
        List<String> missed = new ArrayList<>();
        for (String source : machines.unconfirmed(backup.sources(), machine, Long.MAX_VALUE)) {
            List<MachinesInService.Change> changes =
                    machines.changes().stream()
                            .filter(change -> MachinesInService.isIn(source, change.source()))
                            .toList();
            boolean hasServedAgain =
                    changes.stream()
                            .anyMatch(change ->
                                    change.machine() == machine
                                            && change.fromMicros() > backup.timeMicros());
            if (!hasServedAgain
                    && (changes.isEmpty()
                            || !wasAvailable(state, job, source, changes.getLast().fromMicros()))) {
                missed.add(source);
            }
        }
        return missed;
    }

    /**
     * Whether a backup had arrived when the other machine's data was chosen: by the restore that put it into service, or else at its entry.
     * The arrival is not recorded, but it precedes the backup's protection.
     */
    private static boolean wasAvailable(
            ClusterState state, JobRecord backup, String source, long entryMicros) {
        Optional<JobRecord> restore =
                state.jobsOf(backup.client()).stream()
                        .filter(job ->
                                job.isRestore()
                                        && job.state().isComplete()
                                        && job.epoch().compareTo(backup.epoch()) > 0
                                        && job.openedMicros() < entryMicros)
                        .filter(job ->
                                InPlaceRestores.confirmedBy(job)
                                        .anyMatch(
                                                written -> MachinesInService.isIn(source, written)))
                        .findFirst();
        Optional<UUID> restored = restore.flatMap(job -> JobPlanner.pieceOf(job.job()));
        return (backup.isProtected()
                        && backup.protectedMicros()
                                < restore.map(JobRecord::openedMicros).orElse(entryMicros))
                || state.jobsOf(backup.client()).stream()
                        .filter(job -> job.openedMicros() >= backup.openedMicros())
                        .flatMap(job -> job.row().stream())
                        .anyMatch(row -> restored.equals(Optional.of(row.piece())));
    }

    /** The warning for reports and restores. */
    public String sentence() {
        return "Backup %s of client %s, of %s, came back after the other machine had entered service without it, so later backups may lack its changes. To get them: holdfast restore %1$s --target FOLDER"
                .formatted(row.piece(), row.clientName(), Moment.of(row.backupTimeMicros()).iso());
    }
}
