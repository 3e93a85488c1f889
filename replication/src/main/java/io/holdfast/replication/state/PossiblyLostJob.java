package io.holdfast.replication.state;

import java.util.UUID;

/**
 * A job that a forced change of the active site found open, or complete but not DR_PROTECTED. What the surviving site never heard of
 * cannot be listed.
 *
 * @param job its id; what became of it since is {@link ClusterState#job}
 * @param atFork how it stood then: OPEN, or complete
 */
public record PossiblyLostJob(UUID job, JobState atFork) {}
