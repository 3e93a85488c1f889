package io.holdfast.node.jobs;

import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * Tracks the log indexes of DR_PROTECTED marks. A mark becomes visible once the other site has acknowledged its index, and stays
 * visible even if that member loses its log, since the piece is still there. Marks from before this node's leadership are visible.
 * Thread-safe; after {@link #prune} it holds only pending marks.
 */
final class DrMarkAckTracker {
    /** The placeholder index of a proposed mark, which may already be in the log. */
    private static final long INDEX_UNKNOWN = Long.MAX_VALUE;

    private final Map<UUID, Long> markIndexByJob = new HashMap<>();
    private UUID lineage = new UUID(0, 0);

    /** Must be called before a mark is proposed, because the mark may appear in the state before its index is known. */
    synchronized void recordProposed(UUID job) {
        markIndexByJob.put(job, INDEX_UNKNOWN);
    }

    synchronized void recordCommitted(UUID job, long index) {
        markIndexByJob.put(job, index);
    }

    /**
     * Drops the marks that have become visible, and assigns an index to applied marks that lack one.
     *
     * @param currentLineage identifies the current log; indexes of another log are discarded
     * @param state the applied state
     * @param appliedIndex an index at or after that of {@code state}
     * @param acknowledgedIndex the last index that the other site has acknowledged
     */
    synchronized void prune(UUID currentLineage, ClusterState state, long appliedIndex, long acknowledgedIndex) {
        if (!lineage.equals(currentLineage)) {
            lineage = currentLineage;
            markIndexByJob.clear();
        }
        markIndexByJob.replaceAll((id, index) -> index == INDEX_UNKNOWN
                        && state.job(id).filter(JobRecord::isProtected).isPresent()
                ? appliedIndex
                : index);
        markIndexByJob.entrySet().removeIf(mark -> {
            if (mark.getValue() != INDEX_UNKNOWN) {
                return mark.getValue() <= acknowledgedIndex;
            }
            // Keep the entry while the piece is unprotected: its mark will be proposed
            // again.
            Optional<JobRecord> job = state.job(mark.getKey());
            return job.filter(JobRecord::isUnprotectedPiece).isEmpty();
        });
    }

    /** Whether the job has no mark in this log that still awaits the other site's acknowledgement. */
    synchronized boolean isVisible(UUID currentLineage, UUID job, long acknowledgedIndex) {
        return !lineage.equals(currentLineage) || markIndexByJob.getOrDefault(job, -1L) <= acknowledgedIndex;
    }

    /** Whether the other site has acknowledged every mark. */
    synchronized boolean areAllVisible(long acknowledgedIndex) {
        return markIndexByJob.values().stream().allMatch(index -> index <= acknowledgedIndex);
    }
}
