package io.holdfast.node.jobs;

import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.api.BackupQuery;
import io.holdfast.node.state.BackupFactsReader;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.EpochRecord;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Site;
import io.holdfast.standard.WalSource;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * A backup, or shipped WAL, whose changes production lacks because the client's other machine has entered service without it. It came
 * back from a lost site, or is the last one of a machine that a move or failback has left. Pure.
 *
 * @param machine the site of the machine that it is of
 * @param sources those of its sources that production lacks
 * @param fromMicros up to when production has this machine's data
 * @param untilMicros up to when the backup has it
 * @param isLeftBehind whether it is of a machine that the cluster has left in good order. Such a backup may have no change
 */
public record LateBackup(
        UUID piece,
        UUID client,
        Site machine,
        List<String> sources,
        long fromMicros,
        long untilMicros,
        boolean isLeftBehind) {
    public LateBackup {
        sources = List.copyOf(sources);
    }

    LateBackup withSources(List<String> more) {
        List<String> all =
                Stream.concat(sources.stream(), more.stream()).distinct().toList();
        return new LateBackup(piece, client, machine, all, fromMicros, untilMicros, isLeftBehind);
    }

    /** Finds a client's late backups among its jobs, until their machine serves again. {@link LateBackupHolds} remembers them longer. */
    static Stream<LateBackup> find(ClusterState state, UUID client) {
        List<LateBackup> returned = state.jobsOf(client).stream()
                .filter(job -> hasSourceData(job) && !job.isExpired())
                .filter(job -> (job.recovered() || job.isProtected()) && wasAtLostSite(state, job))
                .flatMap(job -> of(state, job).stream())
                .toList();
        return Stream.concat(
                returned.stream(),
                UnconfirmedWork.lastBackup(state, client, state.epoch().site().peer()).stream()
                        .filter(left -> returned.stream().noneMatch(late -> late.piece.equals(left.piece))));
    }

    private static boolean hasSourceData(JobRecord job) {
        return (job.isLiveBackup() || job.isContinuous()) && job.row().isPresent();
    }

    /** Whether a failover went ahead without the job's backup: the other site knew nothing of it, or lacked its data. */
    private static boolean wasAtLostSite(ClusterState state, JobRecord job) {
        if (job.recovered()) {
            // Without a return, it was adopted from the active site's own store.
            return state.divergenceReports().stream()
                    .anyMatch(report -> report.epoch().compareTo(job.epoch()) >= 0);
        }
        return state.epochs().stream()
                .filter(epoch -> epoch.change().kind().isFailover())
                .filter(epoch -> epoch.change().epoch().compareTo(job.epoch()) > 0)
                .anyMatch(epoch -> !job.isProtected() || job.protectedMicros() > epoch.timeMicros());
    }

    private static Optional<LateBackup> of(ClusterState state, JobRecord job) {
        BackupFacts backup = BackupFacts.of(job.row().orElseThrow());
        MachinesInService machines = MachinesInService.of(state, job.client());
        Site machine = backup.machine().orElse(Site.LOCAL);
        long until = InPlaceRestores.endMicros(backup);
        // A continuous job also takes checkpoints of an idle source.
        long changed = Math.max(backup.timeMicros(), Micros.of(Continuous.lastChange(backup.fields())));
        // Times are whole seconds, so a log that extends a checkpoint within its second must count as later.
        long newest = Math.min(changed, until) + (extendsCheckpoint(state, job) ? 1 : 0);
        List<String> missed = machines.sourcesAtOtherSite(backup.sources(), machine, Long.MAX_VALUE).stream()
                .filter(source -> !machines.isReplicated(source))
                .filter(source -> knownMicros(machines, source) < newest)
                .toList();
        if (missed.isEmpty()) {
            return Optional.empty();
        }
        long known = missed.stream()
                .mapToLong(source -> knownMicros(machines, source))
                .min()
                .orElseThrow();
        long from = known != 0 ? known : Math.min(until, startMicros(state, job));
        return Optional.of(
                new LateBackup(job.row().orElseThrow().piece(), job.client(), machine, missed, from, until, false));
    }

    /** Whether a log goes on within the last second of another one, as when its server has stopped after a checkpoint. */
    private static boolean extendsCheckpoint(ClusterState state, JobRecord job) {
        CatalogRecord log = job.row().orElseThrow();
        return Continuous.isLog(log)
                && state.jobsOf(job.client()).stream()
                        .flatMap(other -> other.row().stream())
                        .anyMatch(other -> other.dataPiece().equals(log.dataPiece())
                                && other.sizeBytes() < log.sizeBytes()
                                && Continuous.coveredUntil(other.optional())
                                        .equals(Continuous.coveredUntil(log.optional())));
    }

    private static long knownMicros(MachinesInService machines, String source) {
        return machines.lastChange(source, Long.MAX_VALUE)
                .map(MachinesInService.Change::knownMicros)
                .orElse(0L);
    }

    /** When the job's site became active. */
    static long startMicros(ClusterState state, JobRecord job) {
        return state.epochs().stream()
                .filter(epoch -> epoch.change().epoch().equals(job.epoch()))
                .mapToLong(EpochRecord::timeMicros)
                .findFirst()
                .orElse(job.openedMicros());
    }

    /** Returns up to when a job's machine has the other machine's data of a source, once it enters service by that job. */
    public static long knownMicrosAfter(ClusterState state, JobRecord job, String source) {
        Site machine = JobMachine.siteOf(job, StateQueries.of(state));
        Optional<BackupFacts> restored = InPlaceRestores.restoredBackup(state, job);
        if (restored.filter(backup -> backup.isOf(machine)).isPresent()) {
            // Its own backup, however new, has only what the machine had received before.
            return MachinesInService.of(state, job.client()).changes().reversed().stream()
                    .filter(change -> change.machine() == machine
                            && change.fromMicros() <= restored.get().timeMicros()
                            && MachinesInService.isIn(source, change.source()))
                    .mapToLong(MachinesInService.Change::knownMicros)
                    .findFirst()
                    .orElse(0);
        }
        return Math.max(
                restored.map(InPlaceRestores::endMicros).orElse(0L),
                newestAvailableMicros(state, job.client(), machine.peer(), source, job.openedMicros()));
    }

    /**
     * Returns up to when the backups that were available at {@code atMicros} have a machine's data of a source; 0 if there were none.
     * Newer data that comes back afterwards is late.
     */
    public static long newestAvailableMicros(
            ClusterState state, UUID client, Site machine, String source, long atMicros) {
        long newest = 0;
        for (JobRecord job : state.jobsOf(client)) {
            if (!hasSourceData(job)) {
                continue;
            }
            // The arrival from a lost site is not recorded, but it precedes the protection.
            boolean cameBack = wasAtLostSite(state, job);
            long arrival = cameBack ? job.protectedMicros() : job.endedMicros();
            if (arrival == 0 || arrival >= atMicros) {
                continue;
            }
            BackupFacts backup = BackupFactsReader.of(state, job.row().orElseThrow());
            if (backup.machine().orElse(Site.LOCAL) == machine
                    && (cameBack || backup.isContinuous()
                            ? overlaps(backup.sources(), source)
                            : supersedes(backup, source))) {
                newest = Math.max(newest, InPlaceRestores.endMicros(backup));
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
        return sources.stream().anyMatch(other -> ClientResource.overlap(serverOf(other), serverOf(source)));
    }

    /** Whether production lacks data of this source, or of a part of it. */
    public boolean overlaps(String source) {
        return overlaps(sources, source);
    }

    /** The {@link #sources} as the client's settings name them, where WAL counts as its server. */
    public List<String> clientSources() {
        return sources.stream().map(LateBackup::serverOf).toList();
    }

    static String serverOf(String source) {
        return WalSource.baseOf(source);
    }

    /** The id of its hold, which follows from the backup so that placing it can be repeated. */
    public UUID hold() {
        return StateQueries.idOf("hold on late backup " + piece);
    }
}
