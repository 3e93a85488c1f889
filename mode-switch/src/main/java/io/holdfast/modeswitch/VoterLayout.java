package io.holdfast.modeswitch;

/** Decides who votes in a lineage's Raft group in profile P2. The active site's members all do (mode-switch/DESIGN.md). */
public final class VoterLayout {
    private VoterLayout() {}

    /**
     * Whether one more member of the passive site may become a voter. Two of three vote, and none of a smaller site; the active
     * site must always keep a majority alone. Other members are listeners, which still replicate and acknowledge.
     *
     * @param passiveVoters how many other members of the passive site vote
     */
    public static boolean passiveMayVote(int passiveMembers, int activeVoters, int passiveVoters) {
        return passiveMembers >= 3 && passiveVoters + 1 < activeVoters;
    }
}
