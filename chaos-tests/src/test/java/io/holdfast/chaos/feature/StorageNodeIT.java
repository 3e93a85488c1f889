package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.node.api.StatusView;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A storage node comes, follows the record through a disaster without counting in any quorum, and goes. */
class StorageNodeIT {
    @Test
    void followsTheRecordAndCountsInNoQuorum() throws Exception {
        try (SmallCluster c = new SmallCluster()) {
            assertThatThrownBy(() -> c.holdfast.addStorageNode("l1", c.local(48), c.passphrase))
                    .hasMessageContaining("There is a node l1");
            assertThatThrownBy(() -> c.holdfast.addStorageNode("l4", c.dr(4), c.passphrase))
                    .hasMessageContaining("There is a node d1");
            c.holdfast.addStorageNode("l4", c.local(48), c.passphrase);
            c.launch.startServer("l4");
            c.backup();
            awaitLevel(c, "local");

            c.processes.kill(List.of("l1"));
            c.await(c.holdfast::failover, _ -> true);
            awaitLevel(c, "dr");

            // Its site is confirmed, and takes over, without it.
            c.processes.kill(List.of("l4"));
            c.launch.startServer("l1");
            c.await(() -> c.holdfast.execute("switchover", "--to", "local", "--yes"), said -> said.exit() == 0);
            c.backup();
            c.launch.startServer("l4");
            awaitLevel(c, "local");

            assertThat(c.holdfast.execute("node", "remove", "d1", "--yes").err())
                    .contains("no storage node d1");
            c.await(() -> c.holdfast.execute("node", "remove", "l4", "--yes"), s -> s.exit() == 0);
            c.backup();
            c.awaitStatus(s -> s.members().size() == 2 && s.replication().equals("SYNC"));
        }
    }

    /** Until the storage node has applied what the leader has, in its epoch. */
    private static void awaitLevel(SmallCluster c, String active) throws Exception {
        c.awaitStatus(s -> s.role().equals("ACTIVE")
                && s.activeSite().equals(active)
                && s.members().stream()
                        .filter(StatusView.Member::leader)
                        .anyMatch(leader -> s.members().stream().anyMatch(m -> follows(m, leader))));
    }

    private static boolean follows(StatusView.Member node, StatusView.Member leader) {
        return node.role().equals("STORAGE")
                && java.util.Objects.equals(node.epoch(), leader.epoch())
                && node.appliedIndex() == leader.appliedIndex();
    }
}
