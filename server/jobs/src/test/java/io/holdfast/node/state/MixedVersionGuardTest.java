package io.holdfast.node.state;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.node.init.DedupDomainMoveFields;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.resourcefile.EditableResourceType;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Resource;
import io.holdfast.standard.UndoCopy;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class MixedVersionGuardTest {
    private final MixedVersionGuard mixed =
            new MixedVersionGuard(() -> Map.of("d1", "0.3", "d2", "0.2.0"));
    private final MixedVersionGuard upgraded =
            new MixedVersionGuard(() -> Map.of("d1", "0.3", "d2", "0.10"));

    private static StateCommand put(Resource resource) {
        return new StateCommand.PutResource(resource, StateCommand.ANY_VERSION);
    }

    @Test
    void anAlertWithAReportWaitsForTheLastNode() {
        StateCommand report =
                put(
                        EditableResourceType.ALERT.toResource(
                                new UUID(7, 7),
                                "ops",
                                Map.of("via", "slack", "report", "daily"),
                                "",
                                Optional.empty()));
        assertThatThrownBy(() -> mixed.requireSupported(report))
                .hasMessageContaining("alert 'ops': it needs 0.3 on every node");
        upgraded.requireSupported(report);
    }

    @Test
    void aMoveToAnotherDedupDomainWaitsForTheLastNode() {
        Resource client =
                TestCluster.create().state().resource(TestCluster.CRIT).orElseThrow().resource();
        mixed.requireSupported(put(client));
        StateCommand moved = put(client.withOptional(DedupDomainMoveFields.MOVE_KEY, "AA=="));
        // Without Raft: the command must not get so far.
        RaftClusterStateStore log =
                new RaftClusterStateStore(
                        null,
                        TestCluster.LOCAL_LINEAGE,
                        () -> TestCluster.FIRST,
                        _ -> {},
                        (_, _, _) -> {},
                        mixed);

        assertThatThrownBy(() -> log.submit(moved))
                .hasMessageContaining(
                        "client 'crit': it needs 0.3 on every node, and node d2 runs 0.2");
        upgraded.requireSupported(moved);
    }

    @Test
    void aTimeToRebuildAfterWaitsForTheLastNode() {
        var fields =
                Map.of(
                        "ip",
                        "10.0.0.1",
                        "storage",
                        "10.0.0.1:1",
                        "location",
                        "/b",
                        "rebuildAfter",
                        "2h");
        StateCommand device =
                put(
                        EditableResourceType.DEVICE.toResource(
                                new UUID(7, 7), "pool", fields, "", Optional.empty()));
        assertThatThrownBy(() -> mixed.requireSupported(device))
                .hasMessageContaining("device 'pool': it needs 0.3");
        upgraded.requireSupported(device);
    }

    @Test
    void theExcludesOfAGroupWaitForTheLastNode() {
        TestCluster cluster =
                TestCluster.create().set(TestCluster.GROUP, Map.of("exclude", "*.tmp"));
        StateCommand group =
                put(cluster.state().resource(TestCluster.GROUP).orElseThrow().resource());
        assertThatThrownBy(() -> mixed.requireSupported(group))
                .hasMessageContaining("group 'daily': it needs 0.4");
    }

    @Test
    void aLockUntilExpiryWaitsForTheLastNode() {
        UUID id = new UUID(0x70, 1);
        TestCluster cluster = TestCluster.create().set(id, Map.of("lock", "P30D"));
        mixed.requireSupported(put(cluster.state().resource(id).orElseThrow().resource()));
        cluster.set(id, Map.of("lock", "until-expiry"));
        StateCommand locked = put(cluster.state().resource(id).orElseThrow().resource());
        assertThatThrownBy(() -> mixed.requireSupported(locked))
                .hasMessageContaining("policy 'month': it needs 0.3");
        upgraded.requireSupported(locked);
    }

    @Test
    void anUndoCopyWaitsForTheLastNode() {
        UUID id = new UUID(7, 7);
        StateQueries queries = TestCluster.create().lookup();
        StateCommand copy =
                new StateCommand.JobOpened(
                        JobPlanner.backup(queries, queries.client("crit"), id, id),
                        "backup",
                        TestCluster.CRIT,
                        UndoCopy.LEVEL);
        assertThatThrownBy(() ->
                        new MixedVersionGuard(() -> Map.of("d2", "0.4")).requireSupported(copy))
                .hasMessageContaining("the undo copy: it needs 0.5 on every node");
        new MixedVersionGuard(() -> Map.of("d2", "0.5")).requireSupported(copy);
    }
}
