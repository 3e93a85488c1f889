package io.holdfast.node.jobs;

import com.google.common.base.Suppliers;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Site;
import io.holdfast.standard.WalSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Puts a machine into service when a job shows that it has a source's current data; see docs/failover.md. Blocks; thread-safe. */
record MachineConfirmer(RaftClusterStateStore stateStore, NodeRpcClients rpcClients) {
    private static final Logger LOG = LoggerFactory.getLogger(MachineConfirmer.class);

    /** A write is refused when another job or an operator has confirmed a source at the same moment. */
    private static final int MAX_ATTEMPTS = 10;

    /** Confirms the sources that their application replicates. */
    void confirmReplicated(JobRecord backup) throws InterruptedException {
        confirm(
                backup,
                backup.openedMicros(),
                () -> unconfirmedSources(backup)
                        .filter(MachinesInService.of(stateStore.state(), backup.client())::isReplicated));
    }

    /** Confirms the sources whose last confirmed backups, if there are any, are all of this same machine. */
    void confirmUncontested(JobRecord backup) throws InterruptedException {
        Function<String, List<String>> contested = contestedParts(backup);
        confirm(
                backup,
                backup.openedMicros(),
                () -> unconfirmedSources(backup)
                        .filter(source -> contested.apply(source).isEmpty() && !hasLeftByUndo(backup, source)));
    }

    /** Whether an undo has taken the backup's machine out of service. Its data is then older than its own last backups. */
    private boolean hasLeftByUndo(JobRecord backup, String source) {
        ClusterState state = stateStore.state();
        long left = MachinesInService.of(state, backup.client())
                .lastChange(source, Long.MAX_VALUE)
                .map(MachinesInService.Change::fromMicros)
                .orElse(Long.MAX_VALUE);
        return state.jobsOf(backup.client()).stream()
                .anyMatch(job -> UndoPlanner.isUndo(job)
                        && job.endedMicros() >= left
                        && InPlaceRestores.foldersLeftOutdatedBy(job).contains(source));
    }

    /** Maps a source to its parts that were last confirmed on the other machine. Reads the catalogs on first use. */
    private Function<String, List<String>> contestedParts(JobRecord backup) {
        Supplier<ConfirmedBackups> confirmed =
                Suppliers.memoize(() -> ConfirmedBackups.read(stateStore.queries(), rpcClients, backup.client()));
        return source ->
                confirmed.get().otherMachineBaselines(source, JobMachine.siteOf(backup, stateStore.queries())).stream()
                        .map(ConfirmedBackups.Baseline::path)
                        .toList();
    }

    private static boolean isUpToDate(List<String> parts, Outcome outcome) {
        return !parts.isEmpty() && outcome.getUpToDateList().containsAll(parts);
    }

    /** Confirms the sources that a successful job has shown to be current on its machine. */
    void confirmFromOutcome(JobRecord job, Outcome outcome) throws InterruptedException {
        if (job.isLiveBackup() && !JobMachine.isOnOtherMachine(job)) {
            for (JobRecord restore : restoresOfServers(job, outcome)) {
                List<String> servers =
                        InPlaceRestores.sourcesConfirmedBy(restore).toList();
                confirm(
                        restore,
                        job.openedMicros(),
                        () -> unconfirmedSources(job).filter(servers::contains));
            }
            Function<String, List<String>> contested = contestedParts(job);
            confirm(
                    job,
                    job.openedMicros(),
                    () -> unconfirmedSources(job).filter(source -> isUpToDate(contested.apply(source), outcome)));
        } else if (UndoPlanner.isUndo(job)
                && InPlaceRestores.sourcesConfirmedBy(job).findAny().isEmpty()) {
            // A backup that ran beside the undo may have read half of it.
            long before = jobsOfEpoch(job)
                    .filter(other -> other.isLiveBackup()
                            && (other.state() == JobState.OPEN || other.endedMicros() >= job.openedMicros()))
                    .mapToLong(JobRecord::openedMicros)
                    .reduce(job.openedMicros(), Math::min);
            confirm(job, before - 1, Stream::empty);
        } else if (job.isRestore()) {
            // A backup that began during the restore may have read half of it.
            long after = jobsOfEpoch(job).mapToLong(JobRecord::openedMicros).reduce(job.openedMicros(), Math::max) + 1;
            confirm(
                    job,
                    after,
                    outcome.getUnmountedList(),
                    () -> InPlaceRestores.sourcesConfirmedBy(job)
                            .filter(source -> UndoPlanner.isUndo(job) || !WalSource.isBase(source)));
        }
    }

    /** The note for a backup that stays unconfirmed. */
    Optional<String> unconfirmedNote(JobRecord backup, CatalogRecord row) {
        String machine = BackupFacts.of(row).machineName();
        if (JobMachine.isOnOtherMachine(backup) && !backup.isUndoCopy()) {
            return Optional.of(
                    "This is of the client's other machine (%s), which is still in service".formatted(machine));
        }
        return Optional.of(
                        MachinesInService.of(stateStore.state(), row.client()).unconfirmedSources(row))
                .filter(sources -> !sources.isEmpty())
                .map(sources ->
                        "Unconfirmed: this machine (%s) is not known to have the current data of %s, so restores of that data skip this backup; see: holdfast status%s"
                                .formatted(
                                        machine,
                                        AgentReportTruncator.truncateLine(String.join(", ", sources)),
                                        otherMachineJobNote(backup)));
    }

    /** Names the job that has backed up the machine in service just before this one. */
    private String otherMachineJobNote(JobRecord backup) {
        return jobsOfEpoch(backup)
                .filter(job -> job.isLiveBackup() && !job.id().equals(backup.id()))
                .findFirst()
                .filter(JobMachine::isOnOtherMachine)
                .map(job -> ". The machine in service has a job of its own: holdfast jobs " + job.id())
                .orElse("");
    }

    /** The restores that have written the folders on which the PostgreSQL servers of a backup run. */
    private List<JobRecord> restoresOfServers(JobRecord backup, Outcome outcome) {
        return jobsOfEpoch(backup)
                .filter(job -> job.isRestore() && job.state().isComplete())
                .filter(restore -> outcome.getTotals()
                        .getRestoredByList()
                        .contains(restore.id().toString()))
                .toList();
    }

    private void confirm(JobRecord job, long fromMicros, Supplier<Stream<String>> provenSources)
            throws InterruptedException {
        confirm(job, fromMicros, List.of(), provenSources);
    }

    /** If the catalogs are unavailable, the sources stay unconfirmed and the job continues. */
    private void confirm(JobRecord job, long fromMicros, List<String> leftOut, Supplier<Stream<String>> provenSources)
            throws InterruptedException {
        try {
            List<String> sources = provenSources.get().toList();
            boolean hasChanges = !sources.isEmpty()
                    || !InPlaceRestores.foldersLeftOutdatedBy(job).isEmpty();
            for (int i = 0; i < MAX_ATTEMPTS && hasChanges; i++) {
                MachinesInService machines = MachinesInService.of(stateStore.state(), job.client());
                MachinesInService next = withJobMachineInService(stateStore.state(), job, sources, leftOut, fromMicros);
                if (Set.copyOf(next.changes()).equals(Set.copyOf(machines.changes()))
                        && next.replacements().equals(machines.replacements())) {
                    return;
                }
                stateStore.submitWhileLeading(next.toCommand(), UUID.randomUUID());
            }
        } catch (ApiException e) {
            LOG.warn("Job {} confirms no source: {}", job.id(), e.getMessage());
        }
    }

    /**
     * Returns the service record with the job's machine in service for these sources. Pure.
     *
     * @param confirmingJob the job that established the machine's data
     * @param leftOut the folders that it did not restore, which the other machine keeps
     */
    static MachinesInService withJobMachineInService(
            ClusterState state, JobRecord confirmingJob, List<String> sources, List<String> leftOut, long fromMicros) {
        List<String> written = sources.stream()
                .filter(source -> leftOut.stream().noneMatch(folder -> ClientResource.isIn(source, folder)))
                .toList();
        List<String> excepted = new ArrayList<>(InPlaceRestores.foldersLeftOutdatedBy(confirmingJob));
        leftOut.stream()
                .filter(folder -> written.stream().anyMatch(source -> ClientResource.isIn(folder, source)))
                .forEach(excepted::add);
        Site machine = JobMachine.siteOf(confirmingJob, StateQueries.of(state));
        return MachinesInService.of(state, confirmingJob.client())
                .withMachineInService(
                        written,
                        machine,
                        fromMicros,
                        source -> LateBackup.knownMicrosAfter(state, confirmingJob, source))
                .withMachineOutOfService(
                        excepted,
                        machine,
                        fromMicros + 1,
                        folder -> LateBackup.newestAvailableMicros(
                                state, confirmingJob.client(), machine, folder, confirmingJob.openedMicros()));
    }

    private Stream<JobRecord> jobsOfEpoch(JobRecord job) {
        return stateStore.state().jobsOf(job.client()).stream()
                .filter(other -> other.epoch().equals(job.epoch()));
    }

    private Stream<String> unconfirmedSources(JobRecord backup) {
        return JobMachine.unconfirmedSources(stateStore.queries(), backup).stream();
    }
}
