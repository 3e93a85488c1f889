package io.holdfast.chaos.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.harness.cluster.ContainerBackend;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A failover in the shipped images, with a network for each site. Run it by {@code ops/packaging/with-images}. */
@Tag("packaged")
class ContainersIT {
    @Test
    void drTakesOverAndLocalReturnsWithWhatOnlyItHad() throws Exception {
        try (ScenarioCluster cluster =
                ScenarioCluster.start(folder -> new ContainerBackend(folder, folder), "p2-small", _ -> {})) {
            cluster.partSites();
            UUID atLocal = cluster.backUp();
            cluster.backend.kill(cluster.localMachines());

            String epoch = cluster.holdfast.failover().epoch();
            UUID atDr = cluster.backUp();
            cluster.assertRestores(atDr);

            cluster.backend.start(cluster.localMachines());
            cluster.awaitRole("l1", "AWAIT_CONFIRM");
            cluster.joinSites();
            assertThat(cluster.awaitWell("dr").epoch()).isEqualTo(epoch);
            if (cluster.await(
                            "the reconciliation",
                            cluster.holdfast::reconcileReport,
                            report -> report.state().equals("DONE"))
                    .needsSignature()) {
                cluster.holdfast.signReconcile();
            }
            cluster.goHome(atLocal, atDr);
        }
    }
}
