package io.holdfast.node.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.modeswitch.SiteAck;
import io.holdfast.modeswitch.SiteAckTracker;
import io.holdfast.replication.site.SiteAckWaiter;
import io.holdfast.replication.state.JobRecord;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class SiteAckProgressTest {
    private static final UUID LINEAGE = TestCluster.LOCAL_LINEAGE;

    private final SiteAckTracker book = new SiteAckTracker(LINEAGE, TestCluster.FIRST, Set.of("d1"), 1);
    private final SiteAckProgress acknowledged = new SiteAckProgress(new SiteAckWaiter(book), 10);
    private final TestCluster cluster = TestCluster.create();
    private final JobRecord job = cluster.complete(cluster.backup(TestCluster.CRIT, 1));

    private void acknowledge(long index) {
        UUID disk = new UUID(1, 1);
        book.admit("d1", disk);
        book.recordAck(new SiteAck(LINEAGE, TestCluster.FIRST, index, "d1", disk, TestCluster.FIRST), index);
    }

    private boolean recorded() {
        return acknowledged.isJobReplicated(job, () -> 30);
    }

    @Test
    void aJobIsRecordedOnceItsOwnIndexIsAtBothSites() {
        acknowledged.recordJobIndex(LINEAGE, job.id(), 12);
        acknowledged.recordJobIndex(LINEAGE, job.id(), 20);
        acknowledge(19);
        assertThat(recorded()).isFalse();
        acknowledge(20);
        assertThat(recorded()).isTrue();
        assertThat(acknowledged.otherSiteIndex()).isEqualTo(20);
        assertThat(acknowledged.ownSiteIndex(25))
                .as("the leader alone is a quorum")
                .isEqualTo(25);
    }

    @Test
    void whatWasThereBeforeThisLeaderStandsBelowWhatItHadApplied() {
        acknowledge(9);
        assertThat(recorded()).isFalse();
        acknowledge(10);
        assertThat(recorded()).isTrue();
    }

    @Test
    void anotherLineagesIndexesMeanNothing() {
        acknowledged.recordJobIndex(new UUID(9, 9), job.id(), 1_000);
        acknowledge(10);
        assertThat(recorded()).isTrue();
    }

    @Test
    void whoLeadsNothingKnowsOfNoAcknowledgement() {
        SiteAckProgress.NOT_LEADER.recordJobIndex(LINEAGE, job.id(), 1);
        assertThat(SiteAckProgress.NOT_LEADER.isJobReplicated(job, () -> 0)).isFalse();
        assertThat(SiteAckProgress.NOT_LEADER.protectedIndex()).isEqualTo(-1);
    }

    @Test
    void manyJobsAreForgottenOnTheSafeSide() {
        acknowledged.recordJobIndex(LINEAGE, job.id(), 11);
        for (int i = 0; i < 10_000; i++) {
            acknowledged.recordJobIndex(LINEAGE, new UUID(7, i), 100 + i);
        }
        acknowledge(11);
        assertThat(recorded()).as("it may have been any of them").isFalse();
        acknowledge(20_000);
        assertThat(recorded()).isTrue();
    }
}
