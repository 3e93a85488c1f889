package io.holdfast.node.plans;

import io.holdfast.node.api.BackupFacts;
import io.holdfast.node.api.BackupQuery;
import io.holdfast.node.jobs.JobMachine;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.Site;

/**
 * What people may have written on a machine that has taken over without entering service. A move away from it restores nothing, so
 * it asks the operator first. Pure.
 */
final class UnconfirmedWork {
    private UnconfirmedWork() {}

    /** Whether a machine has had data of a source as the active site's, since the other one has entered service for it. */
    static boolean isPossible(ClusterState state, Client client, String source, Site machine) {
        MachinesInService machines = MachinesInService.of(state, client.id());
        if (MachineFiles.areIn(source)
                || machines.isReplicated(source)
                || !RunPlanner.isInService(state, client, source, machine.peer())) {
            return false;
        }
        long since = machines.lastChange(source, Long.MAX_VALUE)
                .map(MachinesInService.Change::fromMicros)
                .orElse(0L);
        return state.jobsOf(client.id()).stream()
                .filter(job -> job.isLiveBackup() && !JobMachine.isOnOtherMachine(job))
                .flatMap(job -> job.row().stream())
                .filter(row -> row.backupTimeMicros() > since && row.sizeBytes() > 0)
                .map(BackupFacts::of)
                .filter(backup -> backup.isOf(machine))
                .anyMatch(BackupQuery.UNDATED.containing(source)::matches);
    }

    static TaskResult refusal(String client, Site machine) {
        return TaskResult.failed(
                "Its machine at %1$s has taken over but never entered service, so the move would leave what was written there. If it has the right data: holdfast client confirm %2$s while %1$s is active, and run the plan again. If nobody has worked on it, skip this"
                        .formatted(machine.word(), client));
    }
}
