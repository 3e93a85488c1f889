package io.holdfast.node.site;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.modeswitch.SiteEvent;
import io.holdfast.node.state.TestCluster;
import io.holdfast.node.view.ReturnedSiteViews;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class AppliedStateListenerTest {
    private static final Epoch DR = new Epoch(2, Site.DR);

    @Test
    void aLineageThatGoesOnIsNotHandedOver() {
        assertThat(AppliedStateListener.endingSwitchover(TestCluster.LOCAL_LINEAGE, ClusterState.empty()))
                .isEmpty();
        assertThat(AppliedStateListener.endingSwitchover(
                        TestCluster.LOCAL_LINEAGE, TestCluster.create().state()))
                .isEmpty();
    }

    /** The words are an operator's: they may name anybody, and any kind of change. */
    @Test
    void aPlannedMoveNamesWhoGoesOnWhateverItsReasonSays() {
        ClusterState state = TestCluster.create()
                .switchover(DR, "failover drill coordinator=d9")
                .state();
        assertThat(AppliedStateListener.endingSwitchover(TestCluster.LOCAL_LINEAGE, state))
                .contains(new SiteEvent.SwitchoverApplied(DR, "d1"));
        assertThat(ReturnedSiteViews.lastForcedFailover(state))
                .as("no site was given up")
                .isEmpty();
    }

    @Test
    void aForcedChangeHandsNothingOver() {
        ClusterState state = TestCluster.create().failover(DR).state();
        UUID forked = state.epochs().getLast().change().lineage();
        assertThat(AppliedStateListener.endingSwitchover(forked, state)).isEmpty();
        assertThat(AppliedStateListener.endingSwitchover(TestCluster.LOCAL_LINEAGE, state))
                .isEmpty();
        assertThat(ReturnedSiteViews.lastForcedFailover(state)).isPresent();
    }
}
