package io.holdfast.modeswitch;

/**
 * The decision table for the leader's answer to a write that Raft has committed. {@code
 * acknowledged} means by {@link SiteAckTracker}, of the very index of the write. The first row that holds:
 *
 * <table>
 * <caption>answers</caption>
 * <tr><th>while</th><th>availability</th><th>protection</th></tr>
 * <tr><td>acknowledged</td><td>PROTECTED</td><td>PROTECTED</td></tr>
 * <tr><td>this member does not lead the write's lineage any more</td><td>UNKNOWN</td><td>UNKNOWN</td></tr>
 * <tr><td>it leads, and its lease has run out, before {@code limitMillis}</td><td>WAIT</td><td>WAIT</td></tr>
 * <tr><td>ASYNC</td><td>UNPROTECTED</td><td>UNKNOWN</td></tr>
 * <tr><td>CATCHUP, after {@code syncMillis}</td><td>UNPROTECTED</td><td>WAIT</td></tr>
 * <tr><td>any state, after {@code limitMillis}</td><td>UNKNOWN</td><td>UNKNOWN</td></tr>
 * <tr><td>else</td><td>WAIT</td><td>WAIT</td></tr>
 * </table>
 *
 * <p>So nothing is UNPROTECTED before the cluster state says ASYNC (R1): in SYNC and ASYNC_WAIT a write waits for the
 * acknowledgement or for that entry, whichever comes first.
 *
 * <p>Numbered profiles (P), transitions (T) and rules (R) are defined in mode-switch/DESIGN.md.
 */
public enum WriteAckRules {
    /** No answer yet; keep waiting. */
    WAIT,
    /** The write survives the loss of either site. */
    PROTECTED,
    /** The write is lost with this site, unless the other one acknowledges it later. */
    UNPROTECTED,
    /** The write is in this site's log, but its durability cannot be promised. */
    UNKNOWN;

    /** How long a write waits for the other site while the cluster state says ASYNC anyway (t_sync). */
    public static final long SYNC_MILLIS = 2_000;

    /**
     * The limits of a wait.
     *
     * @param syncMillis in CATCHUP; see {@link #SYNC_MILLIS}
     * @param limitMillis in any state; above {@link SiteStateMachineConfig#degradeMillis()}, so that R1 comes first
     */
    public record Limits(long syncMillis, long limitMillis) {}

    /** This member's leadership status in the write's lineage. */
    public enum Lead {
        /** This member leads, and may issue commands. */
        COMMANDS,
        /** This member leads, but its lease has expired (P3). It will either renew the lease or learn that it lost leadership. */
        LAPSED,
        /** This member does not lead, or may no longer issue commands in that lineage. */
        LOST
    }

    /**
     * Decides the current answer to a write.
     *
     * @param acknowledged whether a quorum of each site has acknowledged the write's index
     * @param policy the ack policy in force
     * @param waitedMillis the time since the write was committed
     */
    public static WriteAckRules decide(
            boolean acknowledged,
            Lead lead,
            ReplicationState replication,
            AckPolicy policy,
            long waitedMillis,
            Limits limits) {
        if (acknowledged) {
            return PROTECTED;
        }
        if (lead == Lead.LOST) {
            return UNKNOWN;
        }
        if (lead == Lead.LAPSED) {
            return waitedMillis < limits.limitMillis() ? WAIT : UNKNOWN;
        }
        boolean allowUnprotected = policy == AckPolicy.AVAILABILITY;
        WriteAckRules answer = switch (replication) {
            case ASYNC -> allowUnprotected ? UNPROTECTED : UNKNOWN;
            case CATCHUP -> allowUnprotected && waitedMillis >= limits.syncMillis() ? UNPROTECTED : WAIT;
            case SYNC, ASYNC_WAIT -> WAIT;
        };
        return answer == WAIT && waitedMillis >= limits.limitMillis() ? UNKNOWN : answer;
    }
}
