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
    @Route("GET /portal/feed/runs?cursor&system")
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
        /** One with warnings that is at both sites. */
        WARNED_AT_BOTH,
        /** A good one that is at both sites. */
        GOOD_AT_BOTH,
        /** A restore has failed. */
        RESTORE_FAILED,
        /** A restore has worked. */
        RESTORED
    }

    /**
     * One system.
     *
     * @param system its opaque id
     * @param keepDays for how long its owner wants statistics
     */
    record Followed(long system, int keepDays) {}

    /**
     * All systems.
     *
     * @param digest changes with them
     * @param systems by id
     */
    record Roster(String digest, List<Followed> systems) {}

    /**
     * A request for the next page.
     *
     * @param cursor of the page before; empty for the very beginning. It is good at every node, in every epoch
     * @param system only this one's jobs, with cursors of their own; absent for all
     */
    record Ask(String cursor, @Nullable Long system) {}

    /**
     * One job.
     *
     * @param system whose data it was
     * @param job its opaque id
     * @param day of UTC on which it began, counted from 1970
     * @param outcome how it has ended
     * @param millis how long it took; 0 when that is not known
     * @param bytes that a backup stands for, or a restore has written
     * @param storedBytes that it added to the store
     */
    record Run(
            long system,
            long job,
            long day,
            Outcome outcome,
            long millis,
            long bytes,
            long storedBytes) {}

    /**
     * One page of jobs.
     *
     * @param runs may be none, also where there are more
     * @param cursor to ask with next
     * @param more whether it is worth asking at once
     * @param roster the digest of the systems that it keeps to: jobs of others were passed over
     */
    record Page(List<Run> runs, String cursor, boolean more, String roster) {}
}
