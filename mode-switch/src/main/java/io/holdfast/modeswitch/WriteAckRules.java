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
 */
public enum WriteAckRules {
    /** Not yet. */
    WAIT,
    /** The write survives the loss of either site. */
    PROTECTED,
    /** The write is lost with this site, unless the other one acknowledges it later. */
    UNPROTECTED,
    /** It stands in this site's log, and nothing may be promised about it. */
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
        /** It leads, and may command. */
        COMMANDS,
        /**
         * It leads, and no majority has answered it lately (P3): it commands again with the next answer,
         * or finds out that it has lost the lead.
         */
        LAPSED,
        /** It does not lead, or may not command there again. */
        LOST
    }

    /**
     * The answer now.
     *
     * @param acknowledged whether a quorum of each site has acknowledged the write's index
     * @param lead how this member stands now to the lineage that the write is in
     * @param replication how this member's machine says that the other site stands
     * @param policy that binds now
     * @param waitedMillis since the write was committed
     */
    public static WriteAckRules of(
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
        boolean alone = policy == AckPolicy.AVAILABILITY;
        WriteAckRules answer =
                switch (replication) {
                    case ASYNC -> alone ? UNPROTECTED : UNKNOWN;
                    case CATCHUP ->
                            alone && waitedMillis >= limits.syncMillis() ? UNPROTECTED : WAIT;
                    case SYNC, ASYNC_WAIT -> WAIT;
                };
        return answer == WAIT && waitedMillis >= limits.limitMillis() ? UNKNOWN : answer;
    }
}
