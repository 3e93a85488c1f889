package io.holdfast.node.jobs;

import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.state.MachineFiles;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Site;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * What people may have written on a machine that has taken over without entering service. A move away from it asks the operator
 * first, and once the other site is active, its last backup is a {@link LateBackup}. Pure.
 */
public final class UnconfirmedWork {
    private UnconfirmedWork() {}

    /** Whether a move away from a machine would leave such data of a source, which nobody has released. */
    public static boolean isLeftByMove(ClusterState state, UUID client, Site machine, String source) {
        return lastBackup(state, client, machine)
                .filter(late -> late.overlaps(source))
                .filter(late -> machine == state.epoch().site()
                        || LateBackupHolds.unreleased(state, client).stream()
                                .anyMatch(open -> open.piece().equals(late.piece())))
                .isPresent();
    }

    /** The machine's last backup as the active site's, if it has data of a source for which the other machine was and is in service. */
    static Optional<LateBackup> lastBackup(ClusterState state, UUID client, Site machine) {
        return state.jobsOf(client).stream()
                .filter(job -> job.epoch().site() == machine && job.isLiveBackup() && !job.isExpired())
                .filter(job -> job.row().isPresent() && !JobMachine.isOnOtherMachine(job))
                .findFirst()
                .flatMap(job -> of(state, job, machine));
    }

    private static Optional<LateBackup> of(ClusterState state, JobRecord job, Site machine) {
        CatalogRecord row = job.row().orElseThrow();
        BackupFacts backup = BackupFacts.of(row);
        if (backup.unconfirmed().isEmpty() || !backup.isOf(machine) || row.sizeBytes() == 0) {
            return Optional.empty();
        }
        MachinesInService machines = MachinesInService.of(state, job.client());
        List<String> sources = backup.unconfirmed().stream()
                .filter(source -> !MachineFiles.areIn(source) && !machines.isReplicated(source))
                .filter(source -> machines.machineAt(source, Long.MAX_VALUE) != machine)
                .filter(source -> machines.lastChange(source, Long.MAX_VALUE)
                        .filter(change -> change.fromMicros() >= backup.timeMicros())
                        .isEmpty())
                .toList();
        return Optional.of(new LateBackup(
                        row.piece(),
                        job.client(),
                        machine,
                        sources,
                        LateBackup.startMicros(state, job),
                        backup.timeMicros(),
                        true))
                .filter(_ -> !sources.isEmpty());
    }
}
