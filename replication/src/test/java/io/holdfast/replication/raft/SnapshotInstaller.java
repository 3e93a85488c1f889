package io.holdfast.replication.raft;

import io.holdfast.replication.state.ClusterState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;

/** Gives a stopped member another record. */
public final class SnapshotInstaller {
    private SnapshotInstaller() {}

    /** Writes it as a snapshot, in the place of the member's log: Ratis would go on writing at the end of that. */
    public static void plant(Path raft, UUID lineage, ClusterState state, long term, long index) throws IOException {
        try (var segments =
                Files.newDirectoryStream(raft.resolve(RaftFolder.LINEAGES_DIR + "/" + lineage + "/current"), "log_*")) {
            for (Path segment : segments) {
                Files.delete(segment);
            }
        }
        SnapshotFile.write(
                raft.resolve(RaftFolder.LINEAGES_DIR + "/" + lineage + "/sm/snapshot." + term + "_" + index),
                new SnapshotFile.Content(state, term, index));
    }
}
