package io.holdfast.modeswitch;

import io.holdfast.standard.Epoch;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * The steps that add or remove the DR site and the witness while the cluster runs. Each step is a new revision of the MBR in the log,
 * and waits until nobody is {@link #behind} the one before. Pure. Why so: ADR 0011.
 *
 * <table>
 * <caption>Steps of the active site's leader</caption>
 * <tr><th>#</th><th>step</th><th>who must have the newest revision on disk before</th></tr>
 * <tr><td>S1</td><td>the MBR lists the new site</td><td>the members of both sites</td></tr>
 * <tr><td>S2</td><td>its nodes get keys; they are adopted like nodes with new disks</td><td>all but these</td></tr>
 * <tr><td>S3</td><td>the MBR says that a site leaves</td><td>the members of both sites</td></tr>
 * <tr><td>S4</td><td>Raft's group goes on without it; then the MBR does</td><td>the members of both sites</td></tr>
 * </table>
 *
 * <p>Nothing waits for the witness, and no removal for a site that an operator has declared lost.
 */
public final class TopologyChangeSteps {
    private TopologyChangeSteps() {}

    /**
     * What a member has just said of itself.
     *
     * @param revision of the MBR that its machine works with
     * @param promise its highest, read after the revision
     */
    public record MemberReport(long revision, Epoch promise) {}

    /**
     * The members that the next step waits for, sorted.
     *
     * @param leader the machine of the member that leads the active site
     * @param revision the newest in the cluster state
     * @param heard by member; one that is silent is absent
     * @param otherSiteToo false while that site is the new one, or is declared lost
     */
    public static Set<String> behind(
            SiteState leader,
            long revision,
            Map<String, MemberReport> heard,
            boolean otherSiteToo) {
        SiteStateMachineConfig config = leader.config();
        Set<String> behind = new TreeSet<>(config.ownMembers());
        if (otherSiteToo) {
            behind.addAll(config.peerMembers());
        }
        MemberReport level = new MemberReport(revision, leader.epoch());
        MemberReport own = new MemberReport(config.revision(), leader.promise());
        behind.removeIf(m -> level.equals(m.equals(config.self()) ? own : heard.get(m)));
        return behind;
    }

    /**
     * Whether a member's MBR file is of an epoch that has lost. The member has applied that one, and died before it had promised it;
     * the other site has gone on in a lower one. An MBR of that is known not to be the file's own past when its epoch has the same
     * number, or its revision is higher: then the file takes it.
     *
     * @param applied epoch of the MBR that the member has just applied; lower than that of the file
     * @param isNewer whether its revision is higher than that of the file
     */
    public static boolean hasLost(Epoch file, Epoch applied, boolean isNewer, Epoch promise) {
        return applied.equals(promise)
                && !applied.equals(file)
                && (applied.n() == file.n() || isNewer);
    }

    static void changed(SiteStateBuilder d, SiteStateMachineConfig next) {
        SiteStateMachineConfig before = d.config;
        // The switch for automatic failover is the record's, and was told before.
        d.config =
                next.with(
                        next.profile()
                                .auto(
                                        before.profile().autoFailover(),
                                        before.profile().requires()));
        if (before.profile().isP3() != next.profile().isP3()) {
            d.group = RaftGroupView.NONE; // the shell tells when the group is stretched
        }
        if (d.role == SiteRole.ACTIVE && !before.peerMembers().equals(next.peerMembers())) {
            SyncModeTransitions.begin(d);
        }
    }
}
