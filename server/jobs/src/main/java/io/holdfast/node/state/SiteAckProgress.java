package io.holdfast.node.state;

import io.holdfast.modeswitch.SiteAckTracker;
import io.holdfast.replication.site.SiteAckWaiter;
import io.holdfast.replication.state.JobRecord;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks what both sites have of the log that this node leads: the acknowledgements, and the index of each job's newest record. A leader
 * makes one for each epoch that it leads. Thread-safe.
 */
public final class SiteAckProgress {
    /** The instance for a node that is not the leader. It reports no acknowledgements. */
    public static final SiteAckProgress NOT_LEADER = new SiteAckProgress(null, -1);

    private static final int MAX_JOBS = 10_000;

    private final @Nullable SiteAckWaiter ackWaiter;
    private final @Nullable SiteAckTracker ackTracker;
    private final Map<UUID, Long> indexByJob = new HashMap<>();

    /** The log entries of jobs that are not in {@link #indexByJob} are at or below this index. */
    private long floorIndex;

    /** @param floorIndex the applied index when this node became leader */
    public SiteAckProgress(@Nullable SiteAckWaiter ackWaiter, long floorIndex) {
        this.ackWaiter = ackWaiter;
        this.ackTracker = ackWaiter == null ? null : ackWaiter.tracker();
        this.floorIndex = floorIndex;
    }

    /** Newest index that a quorum of each site has; -1 for none. */
    public long protectedIndex() {
        return ackTracker == null ? -1 : ackTracker.protectedIndex();
    }

    /** Waits until {@link #protectedIndex} reaches an index, and returns whether it did so in time. */
    public boolean await(long index, Duration timeout) throws InterruptedException {
        SiteAckWaiter known = ackWaiter;
        if (known == null) {
            Thread.sleep(timeout);
            return false;
        }
        CompletableFuture<Long> reached = known.whenProtected(index);
        try {
            reached.get(Math.max(0, timeout.toNanos()), TimeUnit.NANOSECONDS);
            return true;
        } catch (TimeoutException e) {
            return false;
        } catch (CancellationException e) {
            Thread.sleep(timeout); // leadership was lost; keeps a looping caller from spinning
            return false;
        } catch (ExecutionException e) {
            throw new IllegalStateException("a watch completes or is cancelled", e);
        } finally {
            reached.cancel(false);
        }
    }

    /** Newest index that a quorum of the other site has; -1 for none. */
    public long otherSiteIndex() {
        return ackTracker == null ? -1 : ackTracker.otherSiteIndex();
    }

    /** Newest index that a quorum of this site has, not counting this leader. */
    public long ownSiteIndex(long appliedIndex) {
        return ackTracker == null ? appliedIndex : Math.min(appliedIndex, ackTracker.ownSiteIndex());
    }

    /** Records the index of a job's newest log entry. */
    synchronized void recordJobIndex(UUID lineage, UUID job, long index) {
        if (ackTracker == null || !ackTracker.lineage().equals(lineage)) {
            return;
        }
        if (indexByJob.size() >= MAX_JOBS) {
            floorIndex = Math.max(
                    floorIndex,
                    indexByJob.values().stream()
                            .mapToLong(Long::longValue)
                            .max()
                            .orElse(0));
            indexByJob.clear();
        }
        indexByJob.merge(job, index, Math::max);
    }

    /**
     * Whether a quorum of each site has a job's newest log entry.
     *
     * @param appliedIndex used for an entry that another node wrote
     */
    public boolean isJobReplicated(JobRecord job, LongSupplier appliedIndex) {
        long index;
        synchronized (this) {
            Long known = indexByJob.get(job.id());
            if (known == null && job.recovered() && ackTracker != null) {
                known = appliedIndex.getAsLong();
                indexByJob.put(job.id(), known);
            }
            index = known == null ? floorIndex : known;
        }
        return ackTracker != null && protectedIndex() >= index;
    }
}
