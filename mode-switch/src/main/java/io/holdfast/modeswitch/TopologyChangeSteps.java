package io.holdfast.modeswitch;

import io.holdfast.standard.Epoch;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * The steps that add or remove the DR site and the witness while the cluster runs. Each step is a new revision of the MBR in the log,
 * and waits until the previous one has no {@link #laggingMembers}. Pure. See ADR 0011.
 *
 * <table>
 * <caption>Steps of the active site's leader</caption>
 * <tr><th>#</th><th>step</th><th>who must have the newest revision on disk before</th></tr>
 * <tr><td>S1</td><td>the MBR lists the new site</td><td>the members of both sites</td></tr>
 * <tr><td>S2</td><td>its nodes get keys; they are adopted like nodes with new disks</td><td>all but these</td></tr>
 * <tr><td>S3</td><td>the MBR says that a site leaves</td><td>the members of both sites</td></tr>
 * <tr><td>S4</td><td>it is removed from the Raft group, then from the MBR</td><td>the members of both sites</td></tr>
 * </table>
 *
 * <p>Nothing waits for the witness, and no removal for a site that an operator has declared lost.
 */
public final class TopologyChangeSteps {
    private TopologyChangeSteps() {}

    /**
     * A member's current report.
     *
     * @param revision the MBR revision that its state machine uses
     * @param promise its highest promise, read after the revision
     */
    public record MemberReport(long revision, Epoch promise) {}

    /**
     * Returns the members that the next step waits for, sorted.
     *
     * @param leader the state of the active site's leader
     * @param revision the newest MBR revision in the cluster state
     * @param reports by member, without unreachable ones
     * @param includeOtherSite false while that site is being added, or is declared lost
     */
    public static Set<String> laggingMembers(
            SiteState leader, long revision, Map<String, MemberReport> reports, boolean includeOtherSite) {
        SiteStateMachineConfig config = leader.config();
        Set<String> behind = new TreeSet<>(config.ownMembers());
        if (includeOtherSite) {
            behind.addAll(config.peerMembers());
        }
        MemberReport upToDate = new MemberReport(revision, leader.epoch());
        MemberReport own = new MemberReport(config.revision(), leader.promise());
        behind.removeIf(m -> upToDate.equals(m.equals(config.self()) ? own : reports.get(m)));
        return behind;
    }

    /**
     * Whether a member's MBR file is from an epoch that lost a failover race, and must be replaced. This happens when the
     * member applied that epoch and crashed before promising it, while the other site continued in a lower one. The applied MBR
     * cannot be a predecessor of the file if its epoch has the same number, or its revision is higher.
     *
     * @param applied the epoch of the MBR just applied; lower than the file's
     * @param isNewer whether its revision is higher than the file's
     */
    public static boolean isMbrFileSuperseded(Epoch file, Epoch applied, boolean isNewer, Epoch promise) {
        return applied.equals(promise) && !applied.equals(file) && (applied.n() == file.n() || isNewer);
    }

    static void onSitesChanged(SiteStateBuilder state, SiteStateMachineConfig next) {
        SiteStateMachineConfig before = state.config;
        // Keep the automatic failover setting, which comes from the cluster state in a separate
        // event.
        state.config = next.withProfile(next.profile()
                .withAutoFailover(
                        before.profile().autoFailover(), before.profile().requires()));
        if (before.profile().hasWitness() != next.profile().hasWitness()) {
            state.group = RaftGroupView.NONE; // GroupShape reports when the group is stretched
        }
        if (state.role == SiteRole.ACTIVE && !before.peerMembers().equals(next.peerMembers())) {
            SyncModeTransitions.restartAsAsync(state);
        }
    }
}
