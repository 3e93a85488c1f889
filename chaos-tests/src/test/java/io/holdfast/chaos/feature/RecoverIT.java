package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chaos.kit.TestCliDriver;
import io.holdfast.drill.tree.TreeDigest;
import io.holdfast.drill.tree.TreeMutator;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.RehearsalView;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.cli.HoldfastCommand;
import io.holdfast.standard.Epoch;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Bare machines come up from the MBR that {@code init} wrote, the passphrase, and a store or the other site. The agents run on all the while. */
class RecoverIT {
    /** A command that has no operator's context. */
    static String bare(int exit, Object... args) {
        StringWriter said = new StringWriter();
        PrintWriter both = new PrintWriter(said);
        int code = HoldfastCommand.run(
                both, both, Stream.of(args).map(String::valueOf).toArray(String[]::new));

        assertThat(code).as("%s", said).isEqualTo(exit);
        return said.toString();
    }

    private static String withMbr(SmallCluster cluster, int exit, Object... args) {
        return bare(
                exit,
                Stream.concat(
                                Stream.of(args),
                                Stream.of(
                                        "--mbr",
                                        home(cluster).resolve("mbr.json"),
                                        "--passphrase-file",
                                        cluster.passphrase))
                        .toArray());
    }

    private static String recover(SmallCluster cluster, int exit) {
        return withMbr(cluster, exit, "recover", "--dir", home(cluster), "--node", "l1", "--yes");
    }

    private static Path home(SmallCluster cluster) {
        return cluster.folder.resolve("cluster");
    }

    /** Node l1 and all that operators had are gone. @return where the node's folder is now */
    private static Path lose(SmallCluster cluster) throws Exception {
        cluster.processes.kill(List.of("l1"));
        for (String gone : List.of("operator", "ca", "root", "resources.json")) {
            SmallCluster.deleteTree(home(cluster).resolve(gone));
        }
        return Files.move(home(cluster).resolve("nodes/l1"), cluster.folder.resolve("lost-" + UUID.randomUUID()));
    }

    private static void mount(SmallCluster cluster, Path store) throws IOException {
        Files.createDirectories(cluster.launch.storeFolder("l1").getParent());
        Files.move(store, cluster.launch.storeFolder("l1"));
    }

    /** A node that is stopped in order leaves a copy of all of its record. */
    private static void stop(SmallCluster cluster) throws InterruptedException {
        Process node = cluster.processes.get("l1").process();
        node.destroy();
        node.waitFor();
    }

    private static StatusView start(SmallCluster cluster) throws Exception {
        cluster.launch.startServer("l1");
        return cluster.awaitStatus(s -> s.role().equals("ACTIVE") && s.leader() != null);
    }

    private static void awaitSync(SmallCluster cluster) throws Exception {
        cluster.awaitStatus(s -> s.replication().equals("SYNC") && s.unprotectedPieces() == 0);
    }

    @Test
    void oneSiteComesBackFromItsStore() throws Exception {
        // Only a real process has a log of its own.
        try (SmallCluster cluster = SmallCluster.oneSite("agent-crit-local")) {
            TestCliDriver holdfast = cluster.holdfast;
            TreeDigest tree = TreeDigest.of(cluster.source);
            UUID held = cluster.backup();
            holdfast.addHold(held);
            cluster.says(0, "policy", "set", "keep-35-days", "--lock", "P30D", "--yes");
            UUID locked = cluster.backup();
            holdfast.addClient("stolen", cluster.source, "--address", cluster.local(23) + ":3456");
            cluster.says(0, "client", "revoke", "stolen", "--yes");
            String resources = cluster.says(0, "export");
            Path config = home(cluster).resolve("nodes/l1/node.yml");
            assertThat(bare(3, "catalog", "rebuild", "--config", config)).contains("Stop node l1");
            stop(cluster);
            Path old = lose(cluster);
            assertThat(recover(cluster, 3)).contains("there is no store");
            mount(cluster, old.resolve("data/store"));

            assertThat(recover(cluster, 0)).contains("2 clients", "1 hold and 1 revocation", "2 backups");
            assertThat(Epoch.parse(start(cluster).epoch()).n()).isGreaterThan(100);

            String newOperator = "#   recovery: administrator\n";
            assertThat(cluster.says(0, "export").replace(newOperator, "")).isEqualTo(resources);
            assertThat(SmallCluster.refused(() -> holdfast.expire(held)).getMessage())
                    .contains("hold");
            assertThat(SmallCluster.refused(() -> holdfast.expire(locked)).getMessage())
                    .contains("locked");
            cluster.restoresTo(held, tree, "held");
            cluster.backup();
            holdfast.addClient("new", cluster.source, "--address", cluster.local(24) + ":3456");
            assertThat(cluster.says(0, "gc", "status")).doesNotContain("forced");

            // The old machine turns up again: it knows of nothing, and no agent obeys it.
            Path recovered = cluster.folder.resolve("recovered");
            cluster.processes.kill(List.of("l1"));
            Files.move(home(cluster).resolve("nodes/l1"), recovered);
            Files.delete(old.resolve("data/store-incarnation"));
            Files.move(old, home(cluster).resolve("nodes/l1"));
            assertThat(start(cluster).epoch()).isEqualTo("1.local");
            assertThat(holdfast.execute("ls", held.toString()).exit()).isNotZero();
            cluster.await(
                    () -> String.join("\n", cluster.processes.logTail("agent-crit-local", 50)),
                    log -> log.contains("Refused node/l1"));
        }
    }

    @Test
    void twoSitesComeBackFromAStoreAndFromEachOther() throws Exception {
        try (SmallCluster cluster = new SmallCluster()) {
            TestCliDriver holdfast = cluster.holdfast;
            Path record = cluster.launch.storeFolder("l1").resolve("RECORD");
            TreeDigest first = TreeDigest.of(cluster.source);
            UUID early = cluster.backup();
            awaitSync(cluster);
            assertThat(bare(
                            0,
                            "verify-mbr",
                            "--mbr",
                            home(cluster).resolve("nodes/d1/mbr.json"),
                            "--passphrase-file",
                            cluster.passphrase))
                    .contains("lists 1 backups");
            assertThat(withMbr(cluster, 0, "verify-mbr", "--store", cluster.launch.storeFolder("d1")))
                    .contains("1 were read");
            RehearsalView rehearsal = holdfast.rehearse();
            assertThat(rehearsal.problems()).isEmpty();
            assertThat(rehearsal.steps()).anyMatch(s -> s.detail().endsWith("1 of 1 rows from the store"));

            // Both sites are lost, and the store's record lacks the newest backup.
            byte[] stale = Files.readAllBytes(record.resolveSibling("RECORD.before"));
            TreeMutator.writeRandom(cluster.source.resolve("later"), 400_000, 5);
            TreeDigest second = TreeDigest.of(cluster.source);
            UUID late = cluster.backup();
            cluster.processes.kill(List.of("d1"));
            mount(cluster, lose(cluster).resolve("data/store"));
            Files.write(record, stale);
            recover(cluster, 0);
            start(cluster);
            cluster.restoresTo(late, second, "late");

            // DR returns with its old disks, and follows.
            cluster.launch.startServer("d1");
            awaitSync(cluster);
            if (holdfast.reconcileReport().needsSignature()) {
                holdfast.signReconcile();
            }
            cluster.says(0, "retention", "set", "keep-35-days", "last 1", "--yes");
            assertThat(cluster.says(0, "retention", "show", "--pieces")).contains("recovered from a store");

            // Local is lost with all that it had.
            lose(cluster);
            assertThat(recover(cluster, 0)).contains("Site dr has taken over");
            cluster.launch.startServer("l1");
            awaitSync(cluster);
            holdfast.switchover("local");
            cluster.processes.kill(List.of("d1"));
            cluster.restoresTo(early, first, "early");
            assertThat(holdfast.pieces()).extracting(PieceView::piece).containsExactlyInAnyOrder(early, late);
        }
    }
}
