package io.holdfast.node.state;

import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.api.Moment;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.DivergenceReport;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Site;
import java.util.List;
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
        long arrived =
                state.reports().stream()
                        .filter(report -> report.epoch().compareTo(job.epoch()) >= 0)
                        .mapToLong(DivergenceReport::timeMicros)
                        .min()
                        .orElse(Long.MAX_VALUE);
        if (arrived == Long.MAX_VALUE) {
            return List.of();
        }
        MachinesInService machines = MachinesInService.of(state, job.client());
        Site machine = backup.machine().orElse(Site.LOCAL);
        return machines.unconfirmed(backup.sources(), machine, arrived).stream()
                .filter(source ->
                        machines.changes().stream()
                                .noneMatch(change ->
                                        change.fromMicros() > arrived
                                                && MachinesInService.isIn(source, change.source())))
                .toList();
    }

    /** The warning for reports and restores. */
    public String sentence() {
        return "Backup %s of client %s, of %s, came back after the other machine had entered service without it, so later backups may lack its changes. To get them: holdfast restore %1$s --target FOLDER"
                .formatted(row.piece(), row.clientName(), Moment.of(row.backupTimeMicros()).iso());
    }
}
