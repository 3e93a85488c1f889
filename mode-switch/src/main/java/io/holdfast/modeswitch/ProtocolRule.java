package io.holdfast.modeswitch;

/**
 * The protocol rules that the simulation disables one at a time, to show that each is necessary. Rules of {@link SiteStateMachine}
 * and {@link SiteAckTracker} are switched here; those of agents and storage are disabled in their simulated counterparts.
 *
 * <p>Numbered profiles (P), transitions (T) and rules (R) are defined in mode-switch/DESIGN.md.
 */
enum ProtocolRule {
    /** An epoch names the site that owns it, so that two sites never choose the same. */
    EPOCH_CARRIES_SITE,
    /** After a restart, a formerly active member gets confirmation before it acts again (T2). */
    CONFIRM_AFTER_BOOT,
    /** A confirmation needs a quorum of own members, too. */
    CONFIRM_ASKS_OWN,
    /** A confirmation counts only answers to requests made since this process started. */
    FRESH_REPORTS,
    /** A promise is on disk before it counts. */
    PERSIST_PROMISE,
    /** A promise is persisted before it is announced. */
    PERSIST_BEFORE_ANNOUNCE,
    /** A member whose effect fails stops, instead of performing the remaining ones. */
    STOP_AT_FAILED_EFFECT,
    /** A promise is given to one candidate. */
    PROMISE_NAMES_CANDIDATE,
    /** A promotion reads a quorum of its site's members. */
    READ_QUORUM,
    /** After promising an epoch, a member acknowledges nothing of lower epochs. */
    SEAL,
    /** A switchover waits until the other site has everything. */
    BARRIER_BEFORE_HANDOVER,
    /** A switchover has every own member's promise before its EpochChange. */
    SEAL_BEFORE_HANDOVER,
    /** The cluster state refuses a switchover's EpochChange while a backup is not at the other site. */
    HANDOVER_DRAINED,
    /** The member that promotes its site for a switchover resumes after a crash. */
    FINISH_MOVE,
    /** A switchover whose EpochChange is not committed in time is rolled back by another log entry. */
    TAKE_BACK,
    /** A switchover names a coordinator that has joined the present epoch. */
    COORDINATOR_FOLLOWS,
    /** A site that promotes itself again goes above the epoch of a switchover that it may have begun. */
    FORK_ABOVE_MOVE,
    /** A member archives its divergent entries before it joins another lineage. */
    ARCHIVE_DIVERGENT,
    /** UNPROTECTED only after ReplState(ASYNC) is committed. */
    COMMIT_BEFORE_UNPROTECTED,
    /** SYNC begins only once the other site has everything that existed when CATCHUP began (R2). */
    CATCHUP_BARRIER,
    /** SYNC begins only after the other site has stayed caught up for {@code stableMillis} (R2). */
    CATCHUP_STABLE,
    /** A switchover begins from SYNC only (T8). */
    MOVE_FROM_SYNC,
    /** A failover while the other site answers has to be forced (T5). */
    FORCE_NEEDED,
    /** A site that knows of a higher epoch is promoted by force only (T5f). */
    FORCE_FENCED,
    /** A switchover past its barrier is taken back by force only (T8f). */
    FORCE_AFTER_BARRIER,
    /** With a witness (P3), starting a new lineage while Raft still has a leader has to be forced. */
    FORCE_BESIDE_LEADER,
    /** A member that learns of a higher epoch stops all services (T9). */
    FENCE,
    /** Epochs and promises reported by agents or storage services are ignored. */
    MEMBERS_ALONE,
    /** An entry is protected only once the other site has acknowledged it. */
    ACK_OF_OTHER_SITE,
    /** Protection requires a quorum of the other site. */
    ACK_QUORUM,
    /** Protection also requires a quorum of the leader's own site. */
    ACK_OF_OWN_QUORUM,
    /** A wiped member counts for nothing until it is admitted. */
    INCARNATION,
    /** A wiped member is admitted once it has all entries that the leader had when it first saw the new storage. */
    READMISSION_BARRIER,
    /** With a new storage, what the old one acknowledged is forgotten. */
    RESET_MATCH,
    /** If a member shows two storage incarnations, the live one is the first to acknowledge a later entry. */
    LIVING_STORAGE,
    /** Only admitted members are read by a promotion. */
    READ_ADMITTED,
    /** A new lineage's epoch is above every EpochChange in the log that it is seeded with. */
    FORK_ABOVE_LOG,
    /** A tail of a newer lineage wins over a longer one of an older. */
    NEWEST_LINEAGE_FIRST,
    /** P3: a lineage that continued ranks above a failed fork of it. */
    STANDS_IN_LINEAGE,
    /** Agents and stores remember their highest epoch across a crash. */
    AGENT_REMEMBERS,
    /** P3: a leader without a majority stops commanding (T11). */
    SELF_FENCE,
    /** P3: a takeover waits for the old leader's lease. */
    LEASE_WAIT,
    /** P3: the wait includes the drift of clocks. */
    LEASE_DRIFT,
    /** P3: no automatic takeover before t_down. */
    DOWN_TIME,
    /** P3: a contact is dated at the next tick, so that a late tick does not overstate the silence. */
    LATE_TICK,
    /** P3: a leader outside the active site hands leadership back when that site is reachable again. */
    LEAD_GOES_BACK,
    /** P3: the witness must have lost the other site, too. */
    WITNESS_AGREES,
    /** P3: the witness's answer counts only for the request and term that it answers. */
    FRESH_AGREEMENT,
    /** P3: an automatic failover obeys {@code auto-failover-requires}. */
    AUTO_REQUIRES,
    /** A new site gets its keys only after every other member has saved an MBR that lists it. */
    KNOWN_BEFORE_JOIN,
    /** A site is removed only after every member has saved an MBR that marks it as leaving. */
    KNOWN_BEFORE_REMOVAL,
    /** A site that is being removed cannot take over, even by force. */
    LEAVING_STAYS_PASSIVE,
    /** Replaying the log after a restart does not restore an older membership. */
    SITES_NEVER_GO_BACK,
    /** An MBR file from an epoch that lost a failover race is replaced by the winning epoch's MBR. */
    LOST_MBR_YIELDS
}
