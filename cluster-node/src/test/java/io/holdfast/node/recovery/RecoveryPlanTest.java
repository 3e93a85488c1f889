package io.holdfast.node.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.ship.ShipReport;
import io.holdfast.replication.site.HostHealthReport;
import io.holdfast.replication.site.NodeDescription;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.Site;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Node l1, of three at its site, comes back. */
class RecoveryPlanTest {
    private static final Mbr MBR = TestCluster.mbr()
            .withSite(
                    Site.LOCAL,
                    Stream.of("l1", "l2", "l3")
                            .map(id -> new NodeAddress(id, id + ".example", 1, 2, 3, Set.of("backup-server")))
                            .toList());

    private static NodeDescription says(
            String node, String role, boolean leader, Optional<Epoch> epoch, Epoch promise) {
        return new NodeDescription(
                node,
                new UUID(0, 0),
                MBR.siteOf(node).orElseThrow(),
                role,
                epoch,
                Optional.of(promise),
                true,
                Optional.empty(),
                0,
                0,
                0,
                0,
                leader,
                "ASYNC",
                0,
                "",
                ShipReport.NONE,
                HostHealthReport.NONE,
                1);
    }

    private static NodeDescription says(String node, String role, boolean leader) {
        return says(node, role, leader, Optional.of(TestCluster.FIRST), TestCluster.FIRST);
    }

    private static String plan(Set<String> lost, NodeDescription... answers) {
        RecoveryPlan plan = RecoveryPlan.of(MBR, "l1", List.of(answers), lost);
        return plan.strategy() + plan.peer().map(node -> " " + node.node()).orElse("");
    }

    @Test
    void aRecordThatRunsGoesBeforeAStore() {
        assertThat(plan(
                        Set.of(),
                        says("l2", "ACTIVE", false),
                        says("l3", "ACTIVE", true),
                        says("d1", "STANDBY", false)))
                .isEqualTo("JOIN l3");
        assertThat(plan(Set.of("l3"), says("l2", "ACTIVE", false), says("d1", "STANDBY", false)))
                .isEqualTo("FAIL_OVER d1");
        assertThat(plan(Set.of(), says("l2", "ACTIVE", false))).isEqualTo("ALONE");
        assertThat(plan(Set.of())).isEqualTo("ALONE");
    }

    @Test
    void nobodyTakesOverFromASiteThatOnlyElects() {
        assertThatThrownBy(() -> plan(
                        Set.of(),
                        says("d1", "STANDBY", false),
                        says("l2", "ACTIVE", false),
                        says("l3", "ACTIVE", false)))
                .hasMessageContaining("there is no leader");
    }

    @Test
    void aSilentNodeMayHaveCountedTheLostPromise() {
        assertThatThrownBy(() -> plan(Set.of("l2"), says("d1", "ACTIVE", true)))
                .hasMessageContaining("l3 of its site does not answer");
        assertThatThrownBy(() -> plan(Set.of("l2"), says("l2", "ACTIVE", false)))
                .hasMessageContaining("--lost names [l2]");
    }

    @Test
    void onlyARecoveredNodeIsFollowed() {
        Epoch leap = RecoveryPlan.leapEpoch(TestCluster.FIRST, Site.LOCAL, new SplittableRandom(1));
        assertThat(leap.mayFollow(TestCluster.FIRST)).isTrue();
        assertThat(plan(Set.of(), says("l2", "STANDBY", false, Optional.empty(), leap)))
                .isEqualTo("FOLLOW l2");
        assertThat(plan(Set.of(), says("l2", "STANDBY", false, Optional.empty(), TestCluster.FIRST)))
                .isEqualTo("ALONE");
    }
}
