package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.drill.process.CliDriver;
import io.holdfast.drill.tree.TreeDigest;
import io.holdfast.node.api.Level;
import io.holdfast.node.api.PieceView;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Nodes change their addresses, with their disks or by a recovery. The agents run on all the while, and are never enrolled again. */
@Tag("gate")
class NodeMoveIT {
    @Test
    void nodesMoveAndKeepTheirBackups() throws Exception {
        try (SmallCluster c = SmallCluster.oneSite()) {
            TreeDigest files = TreeDigest.of(c.source);
            UUID first = c.backup();
            String settings = c.says(0, "export");

            // The only node. It is killed, so that its last writes are in the log alone.
            assertThat(move(c, 3, "l1", c.local(50))).contains("Stop the node first");
            c.processes.kill(List.of("l1"));
            String key = Files.readString(node(c, "l1").resolve("identity/key.pem"));
            Path raft = node(c, "l1").resolve("data/raft");
            c.sh("mount --bind " + raft + " " + raft);
            try {
                assertThat(move(c, 0, "l1", c.local(50))).contains("\"rest\": \"" + c.local(50));
            } finally {
                c.sh("umount " + raft);
            }
            assertThat(move(c, 0, "l1", c.local(50))).contains("already");
            c.launch.startServer("l1");
            c.awaitStatus(s -> s.role().equals("ACTIVE") && s.leader() != null);
            assertThat(node(c, "l1").resolve("identity/key.pem")).hasContent(key);
            assertThat(c.says(0, "export")).isEqualTo(settings);
            c.restoresTo(first, files, "one-site");
            UUID second = c.backup();
            assertThat(c.says(0, "catalog", "list")).contains(c.local(50)).doesNotContain("NO ANSWER");
            assertThat(c.holdfast
                            .execute(
                                    "client",
                                    "add",
                                    "heir",
                                    "--address",
                                    c.local(44) + ":6543",
                                    "--source",
                                    c.source.toString())
                            .err())
                    .contains("still stands for node l1");

            // A site that is added afterwards, and moves.
            assertThat(addDr(c, c.local(44)).err()).contains("has moved from");
            assertThat(addDr(c, c.dr(4)).exit()).isZero();
            c.launch.startServer("d1");
            awaitSync(c, "local");
            c.processes.kill(List.of("d1"));
            assertThat(move(c, 3, "d1", c.local(44))).contains("was, the host of node l1");
            move(c, 0, "d1", c.dr(5));
            c.launch.startServer("d1");
            awaitSync(c, "local");

            // The active node is renumbered without a switchover, and has a backup that DR lacks.
            c.processes.kill(List.of("d1"));
            UUID third = c.backup();
            Path context = home(c).resolve("operator/context.json");
            String outdated = Files.readString(context);
            c.processes.kill(List.of("l1"));
            assertThat(move(c, 3, "l1", c.local(51))).contains("d1 does not answer");
            c.launch.startServer("d1");
            c.awaitStatus(s -> s.role().equals("STANDBY"));
            assertThat(move(c, 3, "l1", c.local(51))).contains("holdfast failover");
            c.says(0, "failover", "--yes");
            c.restoresTo(first, files, "at-moved-dr");
            UUID fourth = c.backup();
            move(c, 0, "l1", c.local(51));
            c.launch.startServer("l1");
            failBack(c);
            Files.writeString(context, outdated);
            c.restoresTo(fourth, files, "after-failback");
            assertThat(context).content().contains(c.local(51));

            // Its machine is lost, and the replacement has yet another address.
            awaitSync(c, "local");
            c.processes.kill(List.of("l1"));
            SmallCluster.deleteTree(node(c, "l1"));
            Path mbr = node(c, "d1").resolve("mbr.json");
            assertThat(RecoverIT.bare(
                            0,
                            "recover",
                            "--mbr",
                            mbr,
                            "--passphrase-file",
                            c.passphrase,
                            "--dir",
                            home(c),
                            "--node",
                            "l1",
                            "--host",
                            c.local(52),
                            "--yes"))
                    .contains("Site dr has taken over");
            c.launch.startServer("l1");
            failBack(c);
            UUID fifth = c.backup();
            awaitSync(c, "local");
            c.processes.kill(List.of("d1"));
            c.restoresTo(third, files, "recovered");
            // At each change of sites, the client's other machine was backed up too.
            assertThat(c.holdfast.pieces())
                    .extracting(PieceView::piece)
                    .contains(first, second, third, fourth, fifth)
                    .hasSize(7);
        }
    }

    private static Path home(SmallCluster c) {
        return c.folder.resolve("cluster");
    }

    private static Path node(SmallCluster c, String id) {
        return home(c).resolve("nodes").resolve(id);
    }

    private static String move(SmallCluster c, int exit, String node, String host) {
        return RecoverIT.bare(
                exit, "node", "move", node, "--host", host, "--dir", home(c), "--passphrase-file", c.passphrase);
    }

    private static CliDriver.Result addDr(SmallCluster c, String host) {
        return c.holdfast.execute(
                "site", "add", "dr", "--host", host, "--folder", "--passphrase-file", c.passphrase.toString());
    }

    private static void failBack(SmallCluster c) throws Exception {
        awaitSync(c, "dr");
        if (c.holdfast.reconcileReport().needsSignature()) {
            c.holdfast.signReconcile();
        }
        c.holdfast.switchover("local");
        awaitSync(c, "local");
    }

    private static void awaitSync(SmallCluster c, String active) throws Exception {
        c.awaitStatus(s -> s.role().equals("ACTIVE")
                && s.activeSite().equals(active)
                && s.replication().equals("SYNC")
                && s.unprotectedPieces() == 0
                && s.level() == Level.PROTECTED);
    }
}
