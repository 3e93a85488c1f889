package io.holdfast.node.record;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.replication.state.Command;
import io.holdfast.standard.ContactResource;
import io.holdfast.standard.Resource;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class OldNodesTest {
    private final OldNodes mixed = new OldNodes(() -> Map.of("d1", "0.2", "d2", "0.1.0"));
    private final OldNodes upgraded = new OldNodes(() -> Map.of("d1", "0.2", "d2", "0.10"));

    private static Command put(Resource resource) {
        return new Command.PutResource(resource, Command.ANY_VERSION);
    }

    @Test
    void aNewTypeWaitsForTheLastNode() {
        Command contact =
                put(
                        new ContactResource("ann", "+1 555 0100", Optional.empty())
                                .toResource(UUID.randomUUID()));
        // Without Raft: the command must not get so far.
        ClusterLog log =
                new ClusterLog(
                        null,
                        TestCluster.LOCAL_LINEAGE,
                        () -> TestCluster.FIRST,
                        _ -> {},
                        (_, _, _) -> {});
        log.heed(mixed);
        assertThatThrownBy(() -> log.submit(contact))
                .hasMessageContaining(
                        "contact 'ann': it needs 0.2 on every node, and node d2 runs 0.1");
        upgraded.requireKnown(contact);
    }

    /** An old leader would go on with its backups, without the snapshot. */
    @Test
    void soDoesANewField() {
        TestCluster cluster = TestCluster.create();
        mixed.requireKnown(client(cluster));
        cluster.set(TestCluster.CRIT, Map.of("snapshot", "true"));
        assertThatThrownBy(() -> mixed.requireKnown(client(cluster)))
                .hasMessageContaining("node d2");
    }

    /** An old node cannot read such a client at all. */
    @Test
    void soDoesASourceThatNamesAMethod() {
        TestCluster cluster = TestCluster.create();
        cluster.set(TestCluster.CRIT, Map.of("sourcePath", "/etc\npostgres://orders"));
        assertThatThrownBy(() -> mixed.requireKnown(client(cluster)))
                .hasMessageContaining("node d2");
    }

    private static Command client(TestCluster cluster) {
        return put(cluster.state().resource(TestCluster.CRIT).orElseThrow().resource());
    }

    @Test
    void aNodeThatIsSilentMayBeAnOldOne() {
        assertThat(upgraded.areNone(2)).isTrue();
        assertThat(upgraded.areNone(3)).isFalse();
        assertThat(mixed.areNone(2)).isFalse();
    }
}
