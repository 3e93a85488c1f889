package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chaos.kit.TestCliDriver;
import io.holdfast.drill.process.CliDriver;
import io.holdfast.drill.tree.TreeComparer;
import io.holdfast.drill.tree.TreeDigest;
import io.holdfast.node.api.JobView;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** One client and another's data: theirs alone, but for whoever has the passphrase. */
@Tag("gate")
class OtherClientIT {
    @Test
    void onlyThePassphraseGivesOneClientsDataToAnother() throws Exception {
        try (SmallCluster cluster = new SmallCluster()) {
            TestCliDriver holdfast = cluster.holdfast;
            TreeDigest digest = TreeDigest.of(cluster.source);
            UUID piece = cluster.backup();
            Path own = Files.createDirectories(cluster.folder.resolve("web"));
            Files.writeString(own.resolve("index.html"), "hello\n");
            holdfast.addClient("web", own, "--address", cluster.local(23) + ":3456");
            cluster.launch.startAgent("web-local");
            JobView backup = cluster.await(() -> holdfast.backup("web", false), j -> true);
            assertThat(backup.state()).as(backup.message()).isEqualTo(JobView.State.COMPLETE);

            Path target = cluster.folder.resolve("at-web");
            String[] restore = {"restore", piece.toString(), "--to", "web", "--target", target.toString()};
            CliDriver.Result unasked = holdfast.execute(restore);
            assertThat(unasked.exit()).isEqualTo(2);
            assertThat(unasked.err()).contains("A passphrase is needed", "--passphrase-file");
            CliDriver.Result part = holdfast.execute(
                    "restore", piece.toString(), "--to", "web", "--target", target.toString(), "--include", "d0");
            assertThat(part.exit()).isEqualTo(3);
            assertThat(part.err()).contains("--share-backup");
            String[] job = {
                "job",
                "run",
                cluster.local(44) + ":6543?READ:piece:" + piece,
                cluster.local(23) + ":3456?WRITE:from:d0?" + target
            };
            CliDriver.Result partByJob = holdfast.execute(job);
            assertThat(partByJob.exit()).isEqualTo(3);
            assertThat(partByJob.err()).contains("--share-backup");
            String[] accepted =
                    Stream.concat(Stream.of(job), Stream.of("--share-backup")).toArray(String[]::new);
            assertThat(holdfast.execute(accepted).err()).contains("A passphrase is needed");
            assertThat(target).doesNotExist();

            JobView given = cluster.ended(
                    holdfast.startRestore(piece, "web", target, "--passphrase-file", cluster.passphrase.toString())
                            .id());
            assertThat(given.state()).as(given.message()).isEqualTo(JobView.State.COMPLETE);
            assertThat(given.toString()).doesNotContain("grant");
            assertThat(new TreeComparer(0, 0)
                            .compare(digest, TreeDigest.of(target))
                            .differences())
                    .isEmpty();
            assertThat(cluster.says(
                            0,
                            "ls",
                            piece.toString(),
                            "--via",
                            "web",
                            "--passphrase-file",
                            cluster.passphrase.toString()))
                    .contains("d0", "d6");

            // A revoked client is refused; the other goes on.
            cluster.says(0, "client", "revoke", "web", "--yes", "--reason", "stolen");
            JobView after = cluster.await(
                    () -> cluster.ended(holdfast.startBackup("web").id()),
                    j -> !j.state().succeeded());
            assertThat(after.state()).isEqualTo(JobView.State.FAILED);
            var _ = cluster.backup();
        }
    }
}
