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
    public static final SiteAckProgress NOTHING = new SiteAckProgress(null, -1);

    private static final int MAX_JOBS = 10_000;

    private final @Nullable SiteAckWaiter watch;
    private final @Nullable SiteAckTracker book;
    private final Map<UUID, Long> jobs = new HashMap<>();

    /** The log entries of jobs that are not in {@link #indexByJob} are at or below this index. */
    private long floor;

    /** @param floorIndex the applied index when this node became leader */
    public SiteAckProgress(@Nullable SiteAckWaiter watch, long floor) {
        this.watch = watch;
        this.book = watch == null ? null : watch.book();
        this.floor = floor;
    }

    /** Newest index that a quorum of each site has; -1 for none. */
    public long protectedIndex() {
        return book == null ? -1 : book.protectedIndex();
    }

    /** Waits until {@link #protectedIndex} reaches an index, and returns whether it did so in time. */
    public boolean await(long index, Duration most) throws InterruptedException {
        SiteAckWaiter known = watch;
        if (known == null) {
            Thread.sleep(most);
            return false;
        }
        CompletableFuture<Long> reached = known.whenProtected(index);
        try {
            reached.get(Math.max(0, most.toNanos()), TimeUnit.NANOSECONDS);
            return true;
        } catch (TimeoutException e) {
            return false;
        } catch (CancellationException e) {
            Thread.sleep(most); // leadership was lost; keeps a looping caller from spinning
            return false;
        } catch (ExecutionException e) {
            throw new IllegalStateException("a watch completes or is cancelled", e);
        } finally {
            reached.cancel(false);
        }
    }

    /** Newest index that a quorum of the other site has; -1 for none. */
    public long otherSite() {
        return book == null ? -1 : book.otherSiteIndex();
    }

    /** Newest index that a quorum of this site has, not counting this leader. */
    public long ownSite(long applied) {
        return book == null ? applied : Math.min(applied, book.ownSiteIndex());
    }

    /** Records the index of a job's newest log entry. */
    synchronized void recorded(UUID lineage, UUID job, long index) {
        if (book == null || !book.lineage().equals(lineage)) {
            return;
        }
        if (jobs.size() >= MAX_JOBS) {
            floor =
                    Math.max(
                            floor,
                            jobs.values().stream().mapToLong(Long::longValue).max().orElse(0));
            jobs.clear();
        }
        jobs.merge(job, index, Math::max);
    }

    /**
     * Whether a quorum of each site has a job's newest log entry.
     *
     * @param appliedIndex used for an entry that another node wrote
     */
    public boolean isRecorded(JobRecord job, LongSupplier applied) {
        long index;
        synchronized (this) {
            Long known = jobs.get(job.id());
            if (known == null && job.recovered() && book != null) {
                known = applied.getAsLong();
                jobs.put(job.id(), known);
            }
            index = known == null ? floor : known;
        }
        return book != null && protectedIndex() >= index;
    }
}
