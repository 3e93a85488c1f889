package io.holdfast.node.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chunk.ClientKeys;
import io.holdfast.node.cli.support.ExitCode;
import io.holdfast.node.config.MbrNodeBootstrap;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.init.OperatorContext;
import io.holdfast.node.site.PostRecoveryFailover;
import io.holdfast.node.state.MasterBackupRecordFile;
import io.holdfast.standard.Mbr;
import io.holdfast.transport.pki.Pem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Moves on the files of a cluster of which no server runs. {@code NodeMoveIT} starts what they write. */
@Tag("slow")
class NodeMoveTest {
    @TempDir
    Path folder;

    private StoredCluster.Said move(StoredCluster cluster, String host) {
        return StoredCluster.holdfast(
                "node",
                "move",
                "l1",
                "--host",
                host,
                "--dir",
                folder.resolve("bare"),
                "--passphrase-file",
                cluster.passphrase);
    }

    @Test
    void aNodeIsRecoveredElsewhereAndAnInterruptedMoveIsRepeated() throws Exception {
        StoredCluster lost = new StoredCluster(folder);
        ClientKeys db = lost.client("db");
        lost.end(lost.commit(lost.open(db), db, 3));
        lost.copier().close();
        lost.close();
        Path bare = folder.resolve("bare");

        StoredCluster.Said recovered = StoredCluster.holdfast(
                "recover",
                "--mbr",
                lost.mbr,
                "--store",
                lost.store,
                "--passphrase-file",
                lost.passphrase,
                "--dir",
                bare,
                "--host",
                "127.61.1.50",
                "--yes");

        assertThat(recovered.exit()).as("%s", recovered).isZero();
        Path file = bare.resolve("nodes/l1/node.yml");
        NodeConfig node = NodeConfig.load(file);
        assertThat(node.listen().host()).isEqualTo("127.61.1.50");
        assertThat(node.listen().storage()).isEqualTo(lost.node.listen().storage());
        assertThat(node.devices()).isEqualTo(lost.node.devices());
        assertThat(NodeRecoveryTest.listed(node)).hasSize(1);

        // As its first start does, this adds the keys to the node's MBR.
        MasterBackupRecordFile.open(
                        node.mbr(),
                        node.identity(),
                        MbrNodeBootstrap.readUnverified(lost.mbr).cluster())
                .close();

        Path raft = node.data().resolve("raft");
        Files.createSymbolicLink(raft, Files.move(raft, folder.resolve("fast-disk")));
        String incarnation = Files.readString(raft.resolve("incarnation"));

        for (String bad : List.of("0.0.0.0", "127.61.1.51:8443")) {
            assertThat(move(lost, bad).exit()).as(bad).isEqualTo(ExitCode.USAGE);
        }
        // It fails after the state and one certificate are rewritten.
        Path second = node.storageIdentity().orElseThrow().resolve("cert.pem");
        byte[] certificate = Files.readAllBytes(second);
        Files.writeString(second, "damaged");
        StoredCluster.Said failed = move(lost, "127.61.1.51");
        assertThat(failed.exit()).isNotZero();
        assertThat(node.moveFile()).as("%s", failed).exists();
        Files.write(second, certificate);
        assertThat(StoredCluster.holdfast("server", "--config", file).err())
                .contains("holdfast node move l1 --host 127.61.1.51");

        StoredCluster.Said again = move(lost, "127.61.1.51");

        assertThat(again.exit()).as("%s", again).isZero();
        assertThat(node.moveFile()).doesNotExist();
        assertThat(raft).isSymbolicLink();
        assertThat(raft.resolve("incarnation")).content().isNotEqualTo(incarnation);
        assertThat(NodeConfig.load(file).listen().host()).isEqualTo("127.61.1.51");
        Mbr mbr = MbrNodeBootstrap.readUnverified(node.mbr());
        assertThat(mbr.node("l1").orElseThrow().formerHosts()).containsExactly("127.61.1.44", "127.61.1.50");
        assertThat(PostRecoveryFailover.readSavedTails(node.data()))
                .singleElement()
                .satisfies(tail -> assertThat(tail.materialize().mbr()).contains(mbr));
        assertThat(Pem.readCertificates(second).getFirst().getSubjectAlternativeNames())
                .anyMatch(name -> name.contains("127.61.1.51"));
        assertThat(OperatorContext.read(bare.resolve("operator/context.json")).nodes())
                .isEqualTo(OperatorContext.nodesOf(mbr));
    }
}
