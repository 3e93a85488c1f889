package io.holdfast.chaos.scenario;

import io.holdfast.harness.cluster.ContainerBackend;
import org.junit.jupiter.api.Tag;

/**
 * The same bad days in the shipped images, a network for each site: the line between them is cut, local
 * is lost, DR takes over, local returns. Run it by {@code ops/packaging/with-images}.
 */
@Tag("packaged")
class ContainersIT extends TwoNodesIT {
    @Override
    ScenarioCluster.Machines machines() {
        return folder -> new ContainerBackend(folder, folder);
    }
}
