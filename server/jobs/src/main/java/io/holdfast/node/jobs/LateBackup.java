package io.holdfast.node.jobs;

import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.api.BackupQuery;
import io.holdfast.node.api.Moment;
import io.holdfast.node.state.BackupFactsReader;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Site;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * A backup that came back from a lost site after the client's other machine had entered service without it. A restore at
 * failback would overwrite its changes. Pure.
 *
 * @param sources the sources for which the backup's machine has not been in service since
 */
public record LateBackup(CatalogRecord row, List<String> sources) {
    /** Returns the newest late backup of each client. */
    public static Stream<LateBackup> all(ClusterState state) {
        return state.divergenceReports().isEmpty()
                ? Stream.empty()
                : StateQueries.of(state).clients().stream()
                        .filter(client -> client.view().drAddress().isPresent())
                        .flatMap(client -> of(state, client.id()).limit(1));
    }

    /** Returns a client's late backups, newest first. Excludes WAL backups, which count as recovered after any interruption. */
    public static Stream<LateBackup> of(ClusterState state, UUID client) {
        return state.jobsOf(client).stream()
                .filter(job -> job.recovered() && job.isLiveBackup() && job.expiredMicros() == 0)
                .flatMap(job ->
                        job.row().stream()
                                .map(row ->
                                        new LateBackup(
                                                row,
                                                missedSources(state, job, BackupFacts.of(row)))))
                .filter(late -> !late.sources().isEmpty());
    }

    private static List<String> missedSources(
            ClusterState state, JobRecord job, BackupFacts backup) {
        if (state.divergenceReports().stream()
                .noneMatch(report -> report.epoch().compareTo(job.epoch()) >= 0)) {
            return List.of();
        }
        MachinesInService machines = MachinesInService.of(state, job.client());
        Site machine = backup.machine().orElse(Site.LOCAL);
        return machines.unconfirmedSources(backup.sources(), machine, Long.MAX_VALUE).stream()
                .filter(source ->
                        machines.lastChange(source, Long.MAX_VALUE)
                                .map(entry -> entry.knownMicros() < backup.timeMicros())
                                .orElse(true))
                .toList();
    }

    /**
     * Returns the time of a machine's newest backup of a source that was available at {@code atMicros}; 0 if there was none. A
     * newer backup that is recovered afterwards is late.
     */
    public static long newestAvailableMicros(
            ClusterState state, UUID client, Site machine, String source, long atMicros) {
        long newest = 0;
        for (JobRecord job : state.jobsOf(client)) {
            // The arrival of a recovered backup is not recorded, but it precedes its protection.
            long arrival = job.recovered() ? job.protectedMicros() : job.endedMicros();
            if (!job.isLiveBackup() || job.row().isEmpty() || arrival == 0 || arrival >= atMicros) {
                continue;
            }
            BackupFacts backup = BackupFactsReader.of(state, job.row().get());
            if (backup.machine().orElse(Site.LOCAL) == machine
                    && (job.recovered()
                            ? overlaps(backup.sources(), source)
                            : supersedes(backup, source))) {
                newest = Math.max(newest, backup.timeMicros());
            }
        }
        return newest;
    }

    /** Whether a backup makes the earlier ones of a source needless. */
    private static boolean supersedes(BackupFacts backup, String source) {
        return backup.sources().stream().anyMatch(stored -> ClientResource.isIn(source, stored))
                && !overlaps(backup.lacks(), source)
                && BackupQuery.UNDATED.containing(source).clean().allows(backup);
    }

    private static boolean overlaps(List<String> sources, String source) {
        return sources.stream().anyMatch(other -> ClientResource.overlap(other, source));
    }

    /** The warning for reports and restores. */
    public String warning() {
        return "Backup %s of client %s, of %s, came back after the other machine had entered service without it, so later backups may lack its changes. To get them: holdfast restore %1$s --target FOLDER"
                .formatted(row.piece(), row.clientName(), Moment.of(row.backupTimeMicros()).iso());
    }
}
