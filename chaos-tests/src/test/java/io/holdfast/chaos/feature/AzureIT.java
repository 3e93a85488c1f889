package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.chunk.bucket.Azurite;
import io.holdfast.drill.tree.TreeDigest;
import io.holdfast.drill.tree.TreeMutator;
import io.holdfast.node.api.StatusView;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** DR keeps its backups in Azurite. The local site is lost, and then DR's own disk. */
@Tag("gate")
class AzureIT {
    private static final String LOCATION = Azurite.CONTAINER + "/d1";

    private static boolean lacksLock(StatusView status) {
        return status.needs().stream().anyMatch(need -> need.kind().equals("bucket-unlocked"));
    }

    @Test
    void backupsAreRestoredFromTheContainerAlone(@TempDir Path temp) throws Exception {
        try (Azurite azure = new Azurite(temp);
                SmallCluster cluster = new SmallCluster()) {
            List<String> place = List.of(
                    LOCATION,
                    "--endpoint",
                    azure.endpoint().toString(),
                    "--credentials",
                    azure.keyFile().toString());
            assertThatThrownBy(() -> cluster.holdfast.attachBucket("d1", place))
                    .hasMessageContaining("--accept-unlocked");
            cluster.holdfast.attachBucket("d1", place, "--accept-unlocked");
            cluster.holdfast.attachBucket("d1", place, "--tail-seconds", "1", "--cache-gb", "0");
            cluster.processes.kill(List.of("d1"));
            cluster.launch.startServer("d1");
            TreeMutator.writeRandom(cluster.source.resolve("large"), 30_000_000, 1);
            TreeDigest expected = TreeDigest.of(cluster.source);

            UUID piece = cluster.backup();

            cluster.awaitStatus(
                    s -> s.unprotectedPieces() == 0 && s.replication().equals("SYNC"));
            cluster.await(
                    () -> cluster.holdfast.execute("status"),
                    said -> said.out().contains("keeps its packs in " + LOCATION));
            List<String> extract = new ArrayList<>(List.of(
                    "extract", piece.toString(), "--passphrase-file", cluster.passphrase.toString(), "--store"));
            extract.addAll(place);
            extract.addAll(List.of("--target", temp.resolve("extracted").toString(), "--overwrite"));
            cluster.await(() -> cluster.holdfast.execute(extract.toArray(String[]::new)), said -> said.exit() == 0);
            assertThat(temp.resolve("extracted/large")).hasSameBinaryContentAs(cluster.source.resolve("large"));
            assertThat(cluster.holdfast.rehearse().samples())
                    .isNotEmpty()
                    .allMatch(sample -> sample.problems().isEmpty());

            assertThat(lacksLock(cluster.holdfast.status())).isFalse();

            cluster.loseLocalSiteAndFailOver();
            cluster.restoresTo(piece, expected, "after-failover");

            cluster.processes.kill(List.of("d1"));
            SmallCluster.deleteTree(cluster.launch.storeFolder("d1"));
            cluster.holdfast.fetchBucket(place, cluster.launch.storeFolder("d1"));
            cluster.launch.startServer("d1");
            cluster.awaitStatus(s -> s.role().equals("ACTIVE") && s.leader() != null);
            cluster.restoresTo(piece, expected, "after-fetch");
            // The fetch has not accepted the lack of locks.
            cluster.awaitStatus(AzureIT::lacksLock);
        }
    }
}
