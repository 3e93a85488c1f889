package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chaos.kit.TestCliDriver;
import io.holdfast.drill.process.CliDriver;
import io.holdfast.drill.tree.TreeDigest;
import io.holdfast.node.api.Level;
import io.holdfast.node.api.StatusView;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** One site, then two, then a witness, and back, without a file that is edited. */
@Tag("gate")
class SitesIT {
    @Test
    void aClusterGrowsAndShrinksWhileItWorks() throws Exception {
        try (SmallCluster c = SmallCluster.oneSite()) {
            TreeDigest files = TreeDigest.of(c.source);
            UUID first = c.backup();
            assertThat(c.says(0, "backup", SmallCluster.CLIENT)).contains("UNPROTECTED");
            assertThat(c.holdfast.execute("status").out()).contains("UNPROTECTED: this cluster has one site");
            assertThat(add(c, "witness", "127.87.3.9").err()).contains("holdfast site add dr");
            assertThat(add(c, "dr", c.local(44)).err()).contains("belongs to another site");
            assertThat(c.holdfast.execute("switchover", "--to", "dr", "--yes").err())
                    .contains("one site");

            // A mistyped host neither stops the cluster at its next start, nor stays.
            assertThat(add(c, "dr", c.dr(99)).exit()).isZero();
            c.processes.kill(List.of("l1"));
            c.launch.startServer("l1");
            c.awaitStatus(s -> s.role().equals("ACTIVE") && s.leader() != null);
            assertThat(add(c, "dr", c.dr(4)).err()).contains("holdfast site remove dr");
            assertThat(remove(c, "dr").err()).contains("holdfast site abandon dr");
            c.says(0, "site", "abandon", "dr", "--yes");
            c.says(0, "site", "remove", "dr", "--yes");

            String epoch = c.holdfast.status().epoch();
            start(c, "dr", c.dr(4), "d1");
            c.backup();
            awaitSync(c, "local");
            assertThat(c.says(0, "backups")).contains("DR_PROTECTED").doesNotContain("UNPROTECTED");

            start(c, "witness", "127.87.3.9", "w1");
            c.await(
                    () -> c.processes.logTail("l1", Integer.MAX_VALUE),
                    log -> log.stream().anyMatch(line -> line.matches(".*Adopted as voters.*w1.*")));
            c.backup();
            assertThat(awaitSync(c, "local").epoch()).as("nothing has stopped").isEqualTo(epoch);
            assertThat(remove(c, "dr").err()).contains("holdfast site remove witness");

            c.processes.kill(List.of("l1"));
            c.awaitStatus(s -> s.role().equals("ACTIVE") && s.activeSite().equals("dr"));
            c.restoresTo(first, files, "at-dr");
            c.launch.startServer("l1");
            epoch = awaitSync(c, "dr").epoch();

            // Without the witness the active site writes alone, and the other one outlives that.
            c.says(0, "site", "remove", "witness", "--yes");
            c.backup();
            assertThat(awaitSync(c, "dr").epoch()).isEqualTo(epoch);
            assertThat(remove(c, "dr").err()).contains("holdfast switchover --to local");
            c.processes.kill(List.of("d1"));
            c.launch.startServer("d1");
            c.awaitStatus(s -> s.role().equals("ACTIVE") && s.leader() != null);
            c.backup();
            awaitSync(c, "dr");

            // A witness that never starts keeps the other site out of the next lineage, until it is
            // removed.
            assertThat(add(c, "witness", "127.87.3.99").exit()).isZero();
            c.await(() -> c.holdfast.execute("switchover", "--to", "local", "--yes"), said -> said.exit() == 0);
            c.await(() -> remove(c, "witness"), said -> said.exit() == 0);
            CliDriver.Result again = remove(c, "witness");
            assertThat(again.out())
                    .as("as after an interruption: " + again.err())
                    .contains("revoked");
            c.backup();
            awaitSync(c, "local");

            TestCliDriver outdated = c.holdfast.restrictedTo("d1");
            assertThat(c.says(0, "site", "remove", "dr", "--yes")).contains("Saved. UNPROTECTED");
            assertThat(c.says(0, "backups")).doesNotContain("DR_PROTECTED");
            assertThat(outdated.execute("failover", "--force", "--yes").exit()).isEqualTo(3);
            c.processes.kill(List.of("l1", "d1"));
            c.launch.startServer("l1");
            c.awaitStatus(s -> s.role().equals("ACTIVE") && s.leader() != null);
            c.restoresTo(c.backup(), files, "alone-again");
        }
    }

    private static CliDriver.Result add(SmallCluster c, String site, String host) {
        return c.holdfast.execute(
                "site", "add", site, "--host", host, "--folder", "--passphrase-file", c.passphrase.toString());
    }

    private static CliDriver.Result remove(SmallCluster c, String site) {
        return c.holdfast.execute("site", "remove", site, "--yes");
    }

    private static void start(SmallCluster c, String site, String host, String node) throws Exception {
        CliDriver.Result said = add(c, site, host);
        assertThat(said.exit()).as(said.err()).isZero();
        c.launch.startServer(node);
    }

    private static StatusView awaitSync(SmallCluster c, String active) throws Exception {
        return c.awaitStatus(s -> s.role().equals("ACTIVE")
                && s.activeSite().equals(active)
                && s.replication().equals("SYNC")
                && s.unprotectedPieces() == 0
                && s.level() == Level.PROTECTED);
    }
}
