package io.holdfast.node.jobs;

import io.holdfast.common.Retry;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.state.MachinesInService;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Job;
import io.holdfast.standard.Uuid7;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Backs up a client's machine at the passive site for as long as that is in service and answers. It goes first, so that the machine which
 * takes over is compared with current data. Blocks; thread-safe.
 *
 * @param follow runs a job that was opened
 */
record OtherMachineBackups(RaftClusterStateStore stateStore, NodeRpcClients rpcClients, Consumer<UUID> follow) {
    private static final Logger LOG = LoggerFactory.getLogger(OtherMachineBackups.class);

    /** How long the requested backup waits for the other machine's backup. */
    private static final Duration MAX_WAIT = Duration.ofMinutes(1);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    static boolean isRunning(ClusterState state, UUID client) {
        return state.openJobs().stream()
                .anyMatch(job -> job.client().equals(client) && job.isLiveBackup() && JobMachine.isOnOtherMachine(job));
    }

    /** Backs up the other machine if needed, before a job takes its slots. A new leader may safely repeat the call. */
    void runBefore(JobRecord job, BooleanSupplier isStopped) throws InterruptedException {
        if (!(job.isLiveBackup() || job.isContinuous())
                || JobMachine.isOnOtherMachine(job)
                || job.state() != JobState.OPEN) {
            return;
        }
        MachineConfirmer confirmer = new MachineConfirmer(stateStore, rpcClients);
        confirmer.confirmReplicated(job);
        try {
            StateQueries queries = stateStore.queries();
            List<String> unconfirmed = job.isContinuous() ? List.of() : JobMachine.unconfirmedSources(queries, job);
            if (unconfirmed.isEmpty()) {
                return;
            }
            boolean isOtherInService = !MachinesInService.of(queries.state(), job.client())
                    .sourcesAtOtherSite(unconfirmed, JobMachine.siteOf(job, queries), job.openedMicros())
                    .isEmpty();
            // A folder that was named by hand may not exist on the other machine.
            if (isOtherInService
                    && !Collections.disjoint(
                            JobPlanner.clientOf(queries, job).view().sources(), MissingSourceDetector.sources(job))) {
                openBackup(job);
            }
        } catch (ApiException e) {
            LOG.warn("The other machine is not backed up before job {}: {}", job.id(), e.getMessage());
        }
        Retry retry = Retry.upTo(MAX_WAIT, POLL_INTERVAL);
        while (isRunning(stateStore.state(), job.client())) {
            if (isStopped.getAsBoolean() || !retry.pause()) {
                return;
            }
        }
        confirmer.confirmUncontested(job);
    }

    private void openBackup(JobRecord requested) {
        StateQueries queries = stateStore.queries();
        StateQueries.Client client = JobPlanner.clientOf(queries, requested);
        UUID name = StateQueries.idOf("other-machine/" + requested.id());
        UUID id = Uuid7.of(
                requested.openedMicros() / 1000, name.getMostSignificantBits(), name.getLeastSignificantBits());
        if (queries.state().job(id).isPresent()
                || isRunning(queries.state(), client.id())
                || !OtherMachineProbe.isReachable(queries, rpcClients, client)) {
            return;
        }
        // Dated just before the requested backup, which may take the other machine out of service.
        Job job = JobMachine.onOtherMachine(
                JobPlanner.repeatBackup(queries, client, requested.job(), id), requested.openedMicros() - 1);
        stateStore.submit(new StateCommand.JobOpened(job, requested.kind(), client.id(), "incremental"), id);
        follow.accept(id);
    }
}
