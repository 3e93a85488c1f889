package io.holdfast.modeswitch;

/** The role of a site as one of its members sees it, which determines what it may do (mode-switch/DESIGN.md). */
public enum SiteRole {
    /** The durable role and promise have not been read yet. */
    BOOT,
    /**
     * Was active before it went down, and awaits confirmation that it still is; issues no commands. In P3, also any member of the
     * active site that is not the leader or has lost its majority.
     */
    AWAIT_CONFIRM,
    /** Replicates from the active site. */
    STANDBY,
    /** Owns the epoch: schedules, commands agents, collects garbage. */
    ACTIVE,
    /** Active, but admits no job any more: a switchover is in progress. */
    DRAINING,
    /** Collects promises for a new epoch of its own. */
    SEALING,
    /** Has a quorum of promises; reads tails, opens and seeds the new lineage. */
    PROMOTING,
    /** Knows of a higher epoch; has stopped everything. */
    FENCED,
    /** Archives its divergent entries, and joins the new lineage. */
    RECONCILING,
    /** Votes and stores no backup; never active (profile P3). */
    WITNESS;

    /** Whether a site with backups is in its normal state, with no change of the active site under way. */
    public boolean isSettled() {
        return this == ACTIVE || this == STANDBY;
    }
}
