package io.holdfast.modeswitch;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * A member's view, in profile P3, of its lineage's Raft group and of its contacts. Not persisted. {@link #NONE} in P2.
 *
 * <p>Numbered profiles (P), transitions (T) and rules (R) are defined in mode-switch/DESIGN.md.
 *
 * @param stretched whether the voters span both sites and the witness, so that none has a majority alone. A lineage forked by
 *     force has only its own site's voters, and follows the rules of P2 until the others are added
 * @param term the term in which this member leads; 0 if it does not
 * @param leader the known leader; empty for none
 * @param leadingMillis how long this member has led
 * @param leaseLeftMillis how long it may still issue commands. Only ticks count it down, so a caller that has not ticked for
 *     that long must stop too
 * @param upMillis the time since startup
 * @param heard by member, {@code upMillis} at the first tick after its last contact; larger than {@code upMillis} until that
 *     tick
 * @param question the number of the last request to the witness
 * @param backupsProtected whether replication is SYNC and every completed backup is DR_PROTECTED
 */
public record RaftGroupView(
        boolean stretched,
        long term,
        String leader,
        long leadingMillis,
        long leaseLeftMillis,
        long upMillis,
        Map<String, Long> heard,
        long question,
        boolean backupsProtected) {
    private static final long HEARD_SINCE_LAST_TICK = Long.MAX_VALUE;

    /** The view without a witness (P2), where Raft leadership decides no roles. */
    public static final RaftGroupView NONE = new RaftGroupView(false, 0, "", 0, 0, 0, Map.of(), 0, false);

    /** The view at startup with a witness (P3), before anything is known. */
    static final RaftGroupView UNKNOWN = new RaftGroupView(true, 0, "", 0, 0, 0, Map.of(), 0, false);

    public RaftGroupView {
        heard = Map.copyOf(heard);
    }

    public boolean isLeading() {
        return term > 0;
    }

    /** Returns the time since any of these members was last heard from, or since startup if none was. */
    public long silenceMillis(Set<String> members) {
        long last = 0;
        for (String member : members) {
            last = Math.max(last, heard.getOrDefault(member, 0L));
        }
        return upMillis - Math.min(last, upMillis);
    }

    RaftGroupView withShape(boolean nowStretched, long leaseMillis) {
        return new RaftGroupView(
                nowStretched, term, leader, leadingMillis, leaseMillis, upMillis, heard, question, backupsProtected);
    }

    RaftGroupView withLeader(long newTerm, String newLeader) {
        return new RaftGroupView(stretched, newTerm, newLeader, 0, 0, upMillis, heard, question, backupsProtected);
    }

    RaftGroupView withExtendedLease(long leaseMillis) {
        return withShape(stretched, Math.max(leaseMillis, leaseLeftMillis));
    }

    RaftGroupView afterTick(long elapsedMillis, boolean stampAtTickEnd) {
        return new RaftGroupView(
                stretched,
                term,
                leader,
                isLeading() ? leadingMillis + elapsedMillis : 0,
                Math.max(0, leaseLeftMillis - elapsedMillis),
                upMillis + elapsedMillis,
                stampContacts(stampAtTickEnd ? upMillis + elapsedMillis : upMillis),
                question,
                backupsProtected);
    }

    /** Stamps the contacts since the last tick with the given time. A tick can be late, so they may have just occurred. */
    private Map<String, Long> stampContacts(long now) {
        if (!heard.containsValue(HEARD_SINCE_LAST_TICK)) {
            return heard;
        }
        Map<String, Long> dated = new HashMap<>(heard);
        dated.replaceAll((member, at) -> at == HEARD_SINCE_LAST_TICK ? now : at);
        return dated;
    }

    RaftGroupView withContact(String member) {
        if (heard.getOrDefault(member, 0L) == HEARD_SINCE_LAST_TICK) {
            return this;
        }
        Map<String, Long> more = new HashMap<>(heard);
        more.put(member, HEARD_SINCE_LAST_TICK);
        return new RaftGroupView(
                stretched, term, leader, leadingMillis, leaseLeftMillis, upMillis, more, question, backupsProtected);
    }

    RaftGroupView withNextQuestion() {
        return new RaftGroupView(
                stretched,
                term,
                leader,
                leadingMillis,
                leaseLeftMillis,
                upMillis,
                heard,
                question + 1,
                backupsProtected);
    }

    RaftGroupView withBackupsProtected(boolean nowProtected) {
        return new RaftGroupView(
                stretched, term, leader, leadingMillis, leaseLeftMillis, upMillis, heard, question, nowProtected);
    }
}
