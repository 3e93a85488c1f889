package io.holdfast.replication.state;

import java.util.UUID;

/**
 * A job that was open, or complete but not DR_PROTECTED, at a forced failover. Jobs that the surviving site never heard of
 * cannot be listed.
 *
 * @param job the job's id; {@link ClusterState#job} has its current state
 * @param atFork its state at the failover
 */
public record PossiblyLostJob(UUID job, JobState atFork) {}
