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
 * Thread-safe; after {@link #settle} it holds only pending marks.
 */
final class DrMarkAckTracker {
    /** The placeholder index of a proposed mark, which may already be in the log. */
    private static final long ASKED = Long.MAX_VALUE;

    private final Map<UUID, Long> marks = new HashMap<>();
    private UUID lineage = new UUID(0, 0);

    /** Must be called before a mark is proposed, because the mark may appear in the state before its index is known. */
    synchronized void asked(UUID job) {
        marks.put(job, ASKED);
    }

    synchronized void written(UUID job, long index) {
        marks.put(job, index);
    }

    /**
     * Drops the marks that have become visible, and assigns an index to applied marks that lack one.
     *
     * @param currentLineage identifies the current log; indexes of another log are discarded
     * @param state the applied state
     * @param appliedIndex an index at or after that of {@code state}
     * @param acknowledgedIndex the last index that the other site has acknowledged
     */
    synchronized void settle(UUID of, ClusterState state, long applied, long acknowledged) {
        if (!lineage.equals(of)) {
            lineage = of;
            marks.clear();
        }
        marks.replaceAll((id, index) ->
                index == ASKED && state.job(id).filter(JobRecord::isProtected).isPresent()
                        ? applied
                        : index);
        marks.entrySet()
                .removeIf(mark -> {
                    if (mark.getValue() != ASKED) {
                        return mark.getValue() <= acknowledged;
                    }
                    // Keep the entry while the piece is unprotected: its mark will be proposed
                    // again.
                    Optional<JobRecord> job = state.job(mark.getKey());
                    return job.filter(JobRecord::isUnprotectedPiece).isEmpty();
                });
    }

    /** Whether the job has no mark in this log that still awaits the other site's acknowledgement. */
    synchronized boolean isShown(UUID of, UUID job, long acknowledged) {
        return !lineage.equals(of) || marks.getOrDefault(job, -1L) <= acknowledged;
    }

    /** Whether the other site has acknowledged every mark. */
    synchronized boolean areShown(long acknowledged) {
        return marks.values().stream().allMatch(index -> index <= acknowledged);
    }
}
