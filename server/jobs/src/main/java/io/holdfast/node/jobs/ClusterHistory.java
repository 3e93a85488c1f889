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
 */
public record ClusterHistory(
        ClusterState state,
        UUID client,
        Supplier<Stream<StoredBackup>> listed,
        Function<Requests.Listing, List<EntryView>> ls,
        Supplier<List<ClientView.Wal>> walStatus)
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
    public Shipping shipping(String server) {
        return Shipping.of(
                state.jobsOf(client).stream()
                        .filter(job -> job.state() == JobState.OPEN && shipsWalOf(job, server))
                        .map(job -> new Shipper(job.id(), job.openedMicros()))
                        .toList(),
                walStatus.get().stream()
                        .filter(wal -> wal.source().equals(server))
                        .findFirst());
    }

    /** Whether a job ships the WAL of a source, such as {@code pgbase://main}. */
    public static boolean shipsWalOf(JobRecord job, String source) {
        return job.isContinuous()
                && WalSource.isBase(source)
                && Source.place(job.input()).equals(WalSource.of(source));
    }
}
