package io.holdfast.node.state;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.UndoCopy;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class MixedVersionGuardTest {
    @Test
    void aHookWaitsForTheLastNode() {
        Resource hook =
                new Resource(new UUID(7, 7), "", "", "shop", Resource.Type.HOOK, Map.of(), Optional.empty(), Map.of());
        StateCommand put = new StateCommand.PutResource(hook, StateCommand.MUST_NOT_EXIST);

        assertThatThrownBy(() -> new MixedVersionGuard(() -> Map.of("d1", "0.4.0")).requireSupported(put))
                .hasMessageContaining("hook shop: it needs 0.5 on every node");
        new MixedVersionGuard(() -> Map.of("d1", "0.5")).requireSupported(put);
    }

    @Test
    void continuousProtectionWaitsForTheLastNode() {
        Resource client = TestCluster.create()
                .set(TestCluster.CRIT, Map.of(ClientResource.CONTINUOUS_KEY, "true"))
                .state()
                .resource(TestCluster.CRIT)
                .orElseThrow()
                .resource();
        StateCommand put = new StateCommand.PutResource(client, StateCommand.ANY_VERSION);
        assertThatThrownBy(() -> new MixedVersionGuard(() -> Map.of("d1", "0.4.0")).requireSupported(put))
                .hasMessageContaining("continuous protection: it needs 0.5 on every node");
    }

    @Test
    void aNumberOfCopiesWaitsForTheLastNode() {
        Resource policy = new Resource(
                new UUID(7, 7),
                "",
                "",
                "gold",
                Resource.Type.POLICY,
                Map.of("copies", "3"),
                Optional.empty(),
                Map.of());
        MixedVersionGuard guard = new MixedVersionGuard(() -> Map.of("d1", "0.4.0"));
        assertThatThrownBy(() -> guard.requireSupported(new StateCommand.PutResource(policy, StateCommand.ANY_VERSION)))
                .hasMessageContaining("'copies' in a policy: it needs 0.5");
        guard.requireSupported(new StateCommand.PutResource(policy.withInfo(Map.of()), StateCommand.ANY_VERSION));
    }

    @Test
    void anUndoCopyWaitsForTheLastNode() {
        UUID id = new UUID(7, 7);
        StateQueries queries = TestCluster.create().lookup();
        StateCommand copy = new StateCommand.JobOpened(
                JobPlanner.backup(queries, queries.client("crit"), id, id), "backup", TestCluster.CRIT, UndoCopy.LEVEL);
        // Without Raft: the command must not get so far.
        RaftClusterStateStore log = new RaftClusterStateStore(
                null,
                TestCluster.LOCAL_LINEAGE,
                () -> TestCluster.FIRST,
                _ -> {},
                (_, _, _) -> {},
                new MixedVersionGuard(() -> Map.of("d1", "0.5", "d2", "0.4.0")));

        assertThatThrownBy(() -> log.submit(copy))
                .hasMessageContaining("the undo copy: it needs 0.5 on every node, and node d2 runs 0.4");
        new MixedVersionGuard(() -> Map.of("d1", "0.5", "d2", "0.10")).requireSupported(copy);
    }
}
