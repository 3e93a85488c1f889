package io.holdfast.node.service.resources;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.ResourceView;
import io.holdfast.node.state.TestCluster;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.Resource;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class AgentAddressCheckTest {
    private final ClusterState state = TestCluster.create().state();
    private final AgentAddressCheck agents = new AgentAddressCheck(state);
    private final Resource crit = state.resource(TestCluster.CRIT).orElseThrow().resource();
    private final Resource other =
            state.resource(TestCluster.NONCRIT).orElseThrow().resource();

    private static Resource with(Resource client, String key, String value) {
        return ResourceView.of(client, 1).with(key, value).toResource();
    }

    @Test
    void aClientIsNotGivenAnothersAddress() {
        Resource moved = with(other, "address", crit.info().get("address"));
        assertThat(agents.findConflict(Optional.of(other), moved))
                .hasValue("address 127.10.11.22:3456 is already used by client crit");
        assertThat(agents.findConflict(Optional.of(other), with(moved, "retired", "true")))
                .isEmpty();
        assertThat(agents.findConflict(Optional.of(with(moved, "retired", "true")), moved))
                .as("one that comes back")
                .isPresent();
        assertThat(agents.findConflict(Optional.of(moved), moved))
                .as("it was so")
                .isEmpty();
        assertThat(agents.findConflict(Optional.of(crit), with(crit, "address", "127.0.0.1:1")))
                .isEmpty();
    }

    /** In a file, a client with another name is another client. */
    @Test
    void aRenamedClientIsANewOne() {
        Resource renamed = new Resource(
                new UUID(9, 9),
                crit.domain(),
                crit.category(),
                "renamed",
                crit.type(),
                crit.info(),
                crit.catalog(),
                crit.optional());
        assertThat(agents.findConflict(Optional.empty(), renamed)).isPresent();
    }
}
