package io.holdfast.node.jobs;

import io.holdfast.node.api.ClientView;
import io.holdfast.node.api.EntryView;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.resolve.BackupHistory;
import io.holdfast.node.api.resolve.DumpNotes;
import io.holdfast.node.api.resolve.StoredBackup;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Continuous;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Source;
import io.holdfast.standard.WalSource;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * A client's past as a node knows it.
 *
 * @param listed the client's backups, newest first
 * @param ls asks an agent for the names in a backup
 * @param continuousStatus read before the backups, or a checkpoint that is listed in between would be neither among them nor awaited
 */
public record ClusterHistory(
        ClusterState state,
        UUID client,
        Supplier<Stream<StoredBackup>> listed,
        Function<Requests.Listing, List<EntryView>> ls,
        List<ClientView.Wal> continuousStatus)
        implements BackupHistory {

    @Override
    public Stream<StoredBackup> backups() {
        return listed.get();
    }

    @Override
    public DumpNotes notes(StoredBackup backup, String folder) {
        return DumpNotes.list(ls, backup.id(), folder);
    }

    @Override
    public Optional<Instant> jobEnd(StoredBackup backup) {
        return JobPlanner.findBackupJob(state, backup.id()).map(job -> Micros.toInstant(job.endedMicros()));
    }

    @Override
    public Optional<Service> serviceAt(String source, long micros) {
        MachinesInService machines = MachinesInService.of(state, client);
        return Optional.of(new Service(
                machines.machineAt(source, micros),
                machines.lastChange(source, micros)
                        .map(MachinesInService.Change::fromMicros)
                        .orElse(0L),
                machines.endOfService(source, micros)));
    }

    @Override
    public Shipping shipping(String source) {
        return Shipping.of(
                state.jobsOf(client).stream()
                        .filter(job -> job.state() == JobState.OPEN
                                && job.isContinuous()
                                && ClientResource.isIn(source, sourceOf(job)))
                        .map(job -> new Shipper(job.id(), job.openedMicros()))
                        .toList(),
                continuousStatus.stream()
                        .filter(status -> ClientResource.isIn(source, status.source()))
                        .findFirst());
    }

    /** Whether a job is the continuous one of a client's source, such as {@code pgbase://main}. */
    public static boolean follows(JobRecord job, String source) {
        return job.isContinuous() && sourceOf(job).equals(source);
    }

    /** Whether a checkpoint of an interrupted continuous job has become a backup. That has a job of its own. */
    public static boolean isAdopted(ClusterState state, UUID client, UUID job) {
        return job.version() == 7
                && state.jobsOf(client).stream()
                        .filter(other -> other.recovered() && other.isContinuous())
                        .flatMap(other -> other.row().stream())
                        .anyMatch(row -> row.piece()
                                .equals(Continuous.checkpointId(
                                        JobPlanner.pieceIdFor(job),
                                        row.optional().getOrDefault("root", ""))));
    }

    /** The client's source that a continuous job follows. */
    public static String sourceOf(JobRecord job) {
        return WalSource.baseOf(Source.place(job.input()));
    }
}
