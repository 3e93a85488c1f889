package io.holdfast.node.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.ReplicationStatus;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class PostRecoveryExpiryPauseTest {
    private static final Duration DELAY = Duration.ofHours(1);
    private static final UUID POLICY = new UUID(0x70, 1);

    private final TestCluster lost = TestCluster.create();
    private final TestCluster active = lost.failover(new Epoch(2, Site.DR)).pass(Duration.ofDays(1));

    private boolean isPaused() {
        return active.now() < PostRecoveryExpiryPause.endMicros(active.state(), DELAY);
    }

    @Test
    void nothingExpiresUntilTheLostSiteHasHandedOver() {
        lost.set(POLICY, Map.of("rpo", "3h"));
        assertThat(isPaused()).isTrue();
        active.handOver("l1", lost);
        assertThat(isPaused()).isFalse();
    }

    @Test
    void aChangedRetentionMustBeReviewedFirst() {
        lost.set(POLICY, Map.of("retention", "P900D"));
        active.handOver("l1", lost);
        assertThat(isPaused()).isTrue();
        active.apply(new StateCommand.ReportSigned(TestCluster.LOCAL_LINEAGE, "ada", "kept ours"));
        assertThat(isPaused()).isFalse();
    }

    @Test
    void anAbandonedSiteIsAwaitedOnlyForTheUndeletePeriod() {
        active.apply(new StateCommand.AbandonSite(Site.LOCAL, "ada", "fire"));
        assertThat(isPaused()).isTrue();
        active.pass(DELAY);
        assertThat(isPaused()).isFalse();
    }

    @Test
    void aReplacedSiteIsNotAwaited() {
        active.apply(new StateCommand.ReplStateChange(
                new ReplicationStatus(ReplicationStatus.Mode.CATCHUP, active.now(), 0)));
        assertThat(isPaused()).isFalse();
    }
}
