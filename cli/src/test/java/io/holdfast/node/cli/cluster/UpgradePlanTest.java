package io.holdfast.node.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.StatusView.Member;
import io.holdfast.standard.Release;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class UpgradePlanTest {
    private static final Member LEADER = node("l1", "ACTIVE", "0.9");

    private static Member node(String id, String role, @Nullable String version) {
        String site = id.startsWith("l") ? "local" : id.startsWith("d") ? "dr" : "witness";
        return new Member(id, site, "", !role.equals("UNKNOWN"), role, id.equals("l1"), null, 0, null, version);
    }

    private static UpgradePlan plan(String replication, int jobs, Member... members) {
        return UpgradePlan.of(
                new Release(0, 10, 0), new Release(0, 9, 0), List.of(members), "local", replication, jobs);
    }

    private static void assertStopped(UpgradePlan plan, String why) {
        assertThat(plan.obstacles()).singleElement().asString().contains(why);
        assertThat(plan.next()).isNull();
    }

    @Test
    void thePassiveSiteGoesFirstAndTheLeaderLast() {
        UpgradePlan plan = plan(
                "SYNC",
                0,
                LEADER,
                node("l2", "ACTIVE", "0.9"),
                node("w1", "WITNESS", "0.9"),
                node("d2", "STANDBY", "0.9.1"),
                node("d1", "STANDBY", "0.10.0"));
        assertThat(plan.nodes()).extracting(UpgradePlan.Node::node).containsExactly("d1", "d2", "w1", "l2", "l1");
        assertThat(plan.next()).isEqualTo("d2");
    }

    @Test
    void oneSiteNeedsNoReplicationAndWhatIsDoneMayWork() {
        assertThat(plan("NONE", 0, LEADER).next()).isEqualTo("l1");
        UpgradePlan done = plan("NONE", 3, node("l1", "ACTIVE", "0.10"));
        assertThat(done.obstacles()).isEmpty();
        assertThat(done.next()).isNull();
    }

    @Test
    void noNodeIsStoppedInAClusterThatIsNotAtRest() {
        assertStopped(plan("CATCHUP", 0, LEADER), "CATCHUP");
        assertStopped(plan("SYNC", 1, LEADER), "Jobs are running");
        assertStopped(plan("SYNC", 0, node("l2", "ACTIVE", "0.9")), "There is no leader");
        assertStopped(plan("SYNC", 0, LEADER, node("d1", "UNKNOWN", "0.10")), "d1 does not answer");
        assertStopped(plan("SYNC", 0, LEADER, node("d1", "FENCED", "0.10")), "d1 is FENCED");
    }

    @Test
    void versionsThatDoNotFitAreNamed() {
        assertStopped(plan("NONE", 0, node("l1", "ACTIVE", "0.10.1")), "the newer 0.10.1");
        assertStopped(plan("NONE", 0, node("l1", "ACTIVE", null)), "runs 0.1. Upgrade all nodes to 0.9");
        assertStopped(plan("NONE", 0, node("l1", "ACTIVE", "99999999999.1")), "cannot read");
    }
}
