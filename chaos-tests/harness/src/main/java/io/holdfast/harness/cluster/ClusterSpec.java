package io.holdfast.harness.cluster;

import io.holdfast.harness.bug.PlantedBug;
import java.util.Optional;

/**
 * What a cluster is made of. Runs with equal specs can share one.
 *
 * @param settableClocks whether the servers' clocks can be set, which slows them down
 */
public record ClusterSpec(Layout layout, Backend backend, boolean settableClocks, Optional<PlantedBug> bug) {
    /** Where the machines run. */
    public enum Backend {
        /** Plain processes of this build, each in a network namespace. */
        NAMESPACES,
        /** The shipped images, by Testcontainers. */
        CONTAINERS
    }
}
