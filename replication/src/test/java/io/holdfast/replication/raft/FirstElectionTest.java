package io.holdfast.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.common.Waits;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The first election of a new lineage, with election timeouts that never pass during the test. */
class FirstElectionTest {
    private static final Epoch EPOCH = new Epoch(1, Site.LOCAL);
    private static final UUID LINEAGE = RaftGroupSpec.idOf(TestNode.CLUSTER, EPOCH);
    private static final RaftSettings SETTINGS = new RaftSettings(
            Duration.ofMinutes(5), Duration.ofMinutes(10), Duration.ofSeconds(10), 5_000, 10_000, 8 << 20, 64L << 20);

    @TempDir
    Path base;

    private final Map<String, TestNode> nodes = TestNode.cluster();

    @AfterEach
    void stop() {
        nodes.values().forEach(TestNode::close);
    }

    @Test
    void thePreferredMemberIsElectedWithoutATimeout() throws Exception {
        TestNode l1 = new TestNode("l1", Site.LOCAL, base, "127.10.31.44", SETTINGS, nodes).start(EPOCH);
        TestNode l2 = new TestNode("l2", Site.LOCAL, base, "127.10.31.45", SETTINGS, nodes).start(EPOCH);
        RaftGroupSpec spec = new RaftGroupSpec(LINEAGE, List.of(l1.member(true, 2), l2.member(true, 1)));
        l1.host.createLineage(spec);
        l2.host.createLineage(spec);

        l2.host.standForElection(spec);
        l1.host.standForElection(spec);
        Waits.await(Duration.ofSeconds(60)).until(() -> l1.host.isLeader(LINEAGE));

        l1.host.standForElection(spec);
        assertThat(l1.host.isLeader(LINEAGE)).isTrue();
        assertThat(l1.host.term(LINEAGE)).isEqualTo(1);
    }
}
