package io.holdfast.harness.cluster;

import io.holdfast.chaos.cluster.ClusterBackend;
import io.holdfast.drill.process.CliDriver;
import io.holdfast.harness.history.History;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** What the workloads and the nemesis of one run share. */
public record RunContext(
        ClusterUnderTest cluster,
        History history,
        NodeMonitor monitor,
        SiteOperator operator,
        ResourceClient resources,
        BackupClient backups) {
    public static RunContext of(ClusterUnderTest cluster, History history) throws IOException {
        // The folder's unique name separates this run's resources and files from those of earlier
        // runs.
        Path files = Files.createTempDirectory(cluster.machines().clientFiles(), "run");
        NodeMonitor monitor = new NodeMonitor(cluster, history);
        ResourceClient resources = new ResourceClient(cluster, history, monitor, files.getFileName() + "-");
        return new RunContext(
                cluster,
                history,
                monitor,
                new SiteOperator(cluster, history, monitor, resources),
                resources,
                new BackupClient(cluster, history, monitor, files));
    }

    public ClusterMachines machines() {
        return cluster.machines();
    }

    public ClusterBackend backend() {
        return machines().backend();
    }

    public CliDriver cli() {
        return cluster.cli();
    }
}
