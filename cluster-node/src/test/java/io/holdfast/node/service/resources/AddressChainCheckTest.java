package io.holdfast.node.service.resources;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.node.state.TestCluster;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.ReplicationResource;
import io.holdfast.standard.Resource;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AddressChainCheckTest {
    private final TestCluster cluster = TestCluster.create();

    private static Resource row(String local, String remote) {
        return new ReplicationResource(Endpoint.parse(local), Endpoint.parse(remote)).toResource(UUID.randomUUID());
    }

    @ParameterizedTest
    @CsvSource({
        "127.50.4.4,127.10.11.45",
        "127.50.4.4:9873,127.60.0.1:1",
        "127.60.0.1,127.10.11.44",
        "127.50.4.22,127.60.0.1"
    })
    void aRowThatMakesACycleOrAChainIsRefused(String local, String remote) {
        assertThatThrownBy(() -> AddressChainCheck.check(cluster.state(), row(local, remote)))
                .hasMessageContaining("mapped to another one");
    }

    @Test
    void aStandInAtAMappedAddressIsRefused() {
        Resource client = TestCluster.client("web", "127.10.11.30:3456", "127.10.11.45:3456")
                .toResource(UUID.randomUUID());
        assertThatThrownBy(() -> AddressChainCheck.check(cluster.state(), client))
                .hasMessageContaining("127.10.11.45");
    }

    @Test
    void anExistingChainIsReportedAndBlocksNothing() {
        cluster.put(row("127.50.4.22", "127.60.0.1"));

        assertThat(AddressChainCheck.healthFacts(cluster.state())).hasSize(1);
        AddressChainCheck.check(cluster.state(), row("127.10.11.99", "127.50.4.99"));

        cluster.set(TestCluster.CRIT, Map.of("retired", "true"));
        assertThat(AddressChainCheck.healthFacts(cluster.state())).isEmpty();
    }
}
