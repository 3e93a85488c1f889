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

    private final ClusterStateStore log;
    private final JobRunner jobs;
    private final BiConsumer<StateQueries, Client> mayBegin;
    private final Map<UUID, String> told = new ConcurrentHashMap<>();

    /** @param ackPolicyCheck throws an ApiException if the ack policy currently forbids a client's backup */
    public BackupResumer(
            ClusterStateStore log, JobRunner jobs, BiConsumer<StateQueries, Client> mayBegin) {
        this.log = log;
        this.jobs = jobs;
        this.mayBegin = mayBegin;
    }

    /** Resumes the backups that are due, ends timed-out jobs, and follows open jobs that this node does not track yet. */
    public void round() {
        jobs.followAll();
        jobs.endOverdue(System.nanoTime());
        ClusterState state = log.state();
        StateQueries lookup = StateQueries.in(state);
        for (JobRecord job : JobDrainPlanner.due(state)) {
            try {
                open(lookup, job, lookup.client(job.client()).orElseThrow());
            } catch (ApiException e) {
                String why = String.valueOf(e.getMessage());
                if (!why.equals(told.put(job.id(), why))) {
                    LOG.warn("Job {} is not resumed yet: {}", job.id(), why);
                }
            }
        }
    }

    private void open(StateQueries lookup, JobRecord job, Client client) {
        mayBegin.accept(lookup, client);
        StateCommand.JobOpened next = JobDrainPlanner.successor(lookup, job, client);
        UUID id = next.job().id();
        log.submit(next, id);
        told.remove(job.id());
        LOG.info("Job {} continues as job {}", job.id(), id);
        jobs.follow(id);
    }
}
