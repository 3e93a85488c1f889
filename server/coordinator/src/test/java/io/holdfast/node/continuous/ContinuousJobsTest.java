package io.holdfast.node.continuous;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.state.MixedVersionGuard;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.ReplicationStatus;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Site;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ContinuousJobsTest {
    private final TestCluster lost = TestCluster.create();
    private final TestCluster active = lost.failover(new Epoch(2, Site.DR));

    private boolean awaits(boolean isLeader) {
        var unused =
                new RaftClusterStateStore(null, TestCluster.LOCAL_LINEAGE, null, null, null, MixedVersionGuard.NONE);
        return new ContinuousJobs(
                        unused, null, null, null, () -> isLeader, Site.DR, () -> Micros.toInstant(active.now()))
                .awaitsReturnedCheckpoints(active.state());
    }

    @Test
    void aReturnIsNotDoneBeforeTheLeaderHasSearchedForCheckpoints() {
        lost.backup(TestCluster.CRIT, 1);
        active.handOver("l1", lost)
                .apply(new StateCommand.ReplStateChange(
                        new ReplicationStatus(ReplicationStatus.Mode.SYNC, active.now(), 1)));
        assertThat(awaits(true)).as("without a continuous client").isFalse();

        active.set(TestCluster.CRIT, Map.of(ClientResource.CONTINUOUS_KEY, "true"));
        assertThat(awaits(true)).isTrue();
        assertThat(awaits(false)).as("a follower never searches").isFalse();

        active.pass(Duration.ofDays(8));
        assertThat(awaits(true)).as("long after the return").isFalse();
    }
}
