package io.holdfast.node.jobs;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.state.ClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateQueries.Client;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.StateCommand;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resumes the backups that a switchover has stopped, as new jobs. Runs periodically on the active leader; a job that cannot start
 * yet is retried next round. An idle round costs one scan of the jobs.
 */
public final class BackupResumer {
    private static final Logger LOG = LoggerFactory.getLogger(BackupResumer.class);

    private final ClusterStateStore stateStore;
    private final JobRunner jobRunner;
    private final BiConsumer<StateQueries, Client> ackPolicyCheck;
    private final Map<UUID, String> loggedErrorsByJob = new ConcurrentHashMap<>();

    /** @param ackPolicyCheck throws an ApiException if the ack policy currently forbids a client's backup */
    public BackupResumer(
            ClusterStateStore stateStore, JobRunner jobRunner, BiConsumer<StateQueries, Client> ackPolicyCheck) {
        this.stateStore = stateStore;
        this.jobRunner = jobRunner;
        this.ackPolicyCheck = ackPolicyCheck;
    }

    /** Resumes the backups that are due, ends timed-out jobs, and follows open jobs that this node does not track yet. */
    public void runOnce() {
        jobRunner.followAll();
        jobRunner.endTimedOutJobs(System.nanoTime());
        ClusterState state = stateStore.state();
        StateQueries queries = StateQueries.of(state);
        for (JobRecord job : JobDrainPlanner.resumableBackups(state)) {
            try {
                openSuccessor(queries, job, queries.client(job.client()).orElseThrow());
            } catch (ApiException e) {
                String why = String.valueOf(e.getMessage());
                if (!why.equals(loggedErrorsByJob.put(job.id(), why))) {
                    LOG.warn("Job {} is not resumed yet: {}", job.id(), why);
                }
            }
        }
    }

    private void openSuccessor(StateQueries queries, JobRecord job, Client client) {
        ackPolicyCheck.accept(queries, client);
        StateCommand.JobOpened next = JobDrainPlanner.successor(queries, job, client);
        UUID id = next.job().id();
        stateStore.submit(next, id);
        loggedErrorsByJob.remove(job.id());
        LOG.info("Job {} continues as job {}", job.id(), id);
        jobRunner.follow(id);
    }
}
