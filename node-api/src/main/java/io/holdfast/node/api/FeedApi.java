package io.holdfast.node.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The feed of finished jobs of owned clients, from which a portal builds statistics without a user session. It contains only
 * numbers and opaque ids; {@link OwnerApi.Owned#ledger} tells an owner which ids are theirs.
 */
public interface FeedApi {
    /** Returns the systems whose jobs are in the feed. */
    @Route("GET /portal/feed/systems")
    Roster roster();

    /** Returns the next jobs. A job may be repeated, possibly with a newer outcome. */
    @Route("GET /portal/feed/runs?cursor=&system")
    Page runs(Ask ask);

    /** The outcome of a job. A later constant may supersede an earlier one. */
    enum Outcome {
        /** A backup was due, and never began. */
        MISSED,
        /** A backup was stopped by a user or by the loss of a site. */
        CANCELLED,
        /** A backup has failed, or lacks a source. */
        FAILED,
        /** A good backup with warnings. */
        WARNED,
        /** A good backup. */
        GOOD,
        /** A good backup with warnings, stored at both sites. */
        WARNED_AT_BOTH,
        /** A good backup, stored at both sites. */
        GOOD_AT_BOTH,
        RESTORE_FAILED,
        /** A restore has worked. */
        RESTORED
    }

    /**
     * A client system whose jobs are in the feed.
     *
     * @param system its opaque id
     * @param keepDays how long its owner wants statistics kept
     */
    record Followed(long system, int keepDays) {}

    /**
     * All systems in the feed.
     *
     * @param digest changes whenever the list does
     * @param systems sorted by id
     */
    record Roster(String digest, List<Followed> systems) {}

    /**
     * A request for the next page.
     *
     * @param cursor of the page before; empty for the very beginning. Valid at every node, in every epoch
     * @param system only this one's jobs, with cursors of their own; absent for all
     */
    record Ask(String cursor, @Nullable Long system) {}

    /**
     * A finished job.
     *
     * @param system the opaque id of its system
     * @param job its opaque id
     * @param day the UTC day on which it began, counted from 1970
     * @param outcome how it ended
     * @param millis its duration; 0 if unknown
     * @param bytes the source size of a backup, or the bytes written by a restore
     * @param storedBytes the bytes that it added to the store
     */
    record Run(long system, long job, long day, Outcome outcome, long millis, long bytes, long storedBytes) {}

    /**
     * One page of jobs.
     *
     * @param runs may be empty even if more pages follow
     * @param cursor the cursor for the next request
     * @param more whether to request the next page immediately
     * @param roster the digest of the systems that the page covers; jobs of other systems were skipped
     */
    record Page(List<Run> runs, String cursor, boolean more, String roster) {}
}
