package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.drill.tree.TreeComparer;
import io.holdfast.drill.tree.TreeDigest;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A client moves to another dedup domain, and keeps its older backups. */
class DedupDomainIT {
    private static final String CRIT = SmallCluster.CLIENT;

    /** Less than the files of the cluster's source, which are random, and far more than their manifest. */
    private static final long WHOLE = 6_000_000;

    private SmallCluster cluster;

    @Test
    @Tag("gate")
    void aMovedClientSharesNothingAndKeepsItsOlderBackups() throws Exception {
        try (SmallCluster started = new SmallCluster()) {
            cluster = started;
            String passphrase = cluster.passphrase.toString();
            TreeDigest digest = TreeDigest.of(cluster.source);
            UUID old = cluster.backup();
            addTwin("twin", 23);
            assertThat(sent("twin")).isLessThan(WHOLE / 10);
            addTwin("hr", 24, "--private", "--passphrase-file", passphrase);
            assertThat(sent("hr")).isGreaterThan(WHOLE);
            assertThat(cluster.says(0, "client", "show", "hr")).containsPattern("domainKey +private-hr");

            assertThat(cluster.holdfast
                            .execute("client", "set", CRIT, "--domain-key", "payroll")
                            .err())
                    .contains("There is no domain key payroll", "holdfast key add payroll");
            assertThat(cluster.says(0, "client", "show", CRIT)).containsPattern("domainKey +main-key");

            // Its stand-in is away during the move.
            cluster.processes.kill(List.of("agent-crit-dr"));
            cluster.says(0, "key", "add", "payroll", "--passphrase-file", passphrase);
            assertThat(cluster.says(0, "client", "set", CRIT, "--domain-key", "payroll"))
                    .contains("main-key -> payroll", "sent in full");
            assertThat(sent(CRIT)).isGreaterThan(WHOLE);
            assertThat(sent(CRIT)).isLessThan(WHOLE / 10);
            UUID moved = cluster.backup();

            // The same by a file. Both now have one domain again, and share their chunks.
            Path file = cluster.folder.resolve("cluster.yaml");
            Files.writeString(
                    file,
                    cluster.holdfast.execute("export").out().replace("  twin:\n", "  twin:\n    domainKey: payroll\n"));
            assertThat(cluster.says(0, "apply", "-f", file.toString())).contains("twin is sent in full");
            assertThat(sent("twin")).isLessThan(WHOLE / 10);
            cluster.says(0, "client", "set", "twin", "--private", "--passphrase-file", passphrase);
            assertThat(sent("twin")).isGreaterThan(WHOLE);

            cluster.restoresTo(old, digest, "old");
            assertThat(cluster.says(0, "ls", old.toString())).contains("d6");
            // Content ids differ between domains, so the move begins a new version: docs/restore.md.
            assertThat(cluster.says(0, "find", "file 7", "--client", CRIT, "--json"))
                    .contains("\"backups\" : 3", "\"backups\" : 1", old.toString());
            for (UUID piece : List.of(old, moved)) {
                Path target = cluster.folder.resolve("at-hr-" + piece);
                JobView restore = cluster.ended(cluster.holdfast
                        .startRestore(piece, "hr", target, "--passphrase-file", passphrase)
                        .id());
                assertThat(restore.state()).as(restore.message()).isEqualTo(JobView.State.COMPLETE);
                assertThat(new TreeComparer(0, 0)
                                .compare(digest, TreeDigest.of(target))
                                .differences())
                        .isEmpty();
            }
            assertThat(RecoverIT.bare(
                            0,
                            "verify-mbr",
                            "--mbr",
                            cluster.folder + "/cluster/nodes/l1/mbr.json",
                            "--store",
                            cluster.launch.storeFolder("l1").toString(),
                            "--pieces",
                            "100",
                            "--passphrase-file",
                            passphrase))
                    .contains("8 were read");

            cluster.launch.startAgent("crit-dr");
            cluster.awaitStatus(status -> status.level() == Level.PROTECTED);
            cluster.holdfast.switchover("dr");
            cluster.restoresTo(old, digest, "old-at-dr");
            cluster.restoresTo(moved, digest, "moved-at-dr");
            assertThat(sent(CRIT)).isLessThan(WHOLE / 10);

            // A new enrolment needs the key of every domain that the client was in.
            cluster.says(0, "client", "set", CRIT, "--domain-key", "main-key");
            assertThat(cluster.holdfast.execute("key", "remove", "payroll").err())
                    .contains("had it");
            cluster.processes.kill(List.of("agent-crit-local", "agent-crit-dr"));
            cluster.says(0, "client", "set", CRIT, "--domain-key", "payroll");
            cluster.says(0, "client", "enrol", CRIT, "--folder", "--passphrase-file", passphrase);
            cluster.launch.startAgent("crit-dr-2");
            cluster.restoresTo(old, digest, "old-after-enrolment");
            cluster.restoresTo(cluster.backup(), digest, "new-after-enrolment");
        }
    }

    @Test
    void anotherOwnersClientSharesNoDomainAndSeesNoPattern() throws Exception {
        try (SmallCluster started = new SmallCluster()) {
            cluster = started;
            String passphrase = cluster.passphrase.toString();
            cluster.backup();

            assertThat(cluster.holdfast
                            .execute("client", "add", "pay", "--source", "/srv", "--owner", "finance")
                            .err())
                    .contains("owner-finance", "--passphrase-file", "--domain-key main-key");
            addTwin("pay", 23, "--owner", "finance", "--passphrase-file", passphrase);
            assertThat(sent("pay")).isGreaterThan(WHOLE);

            Path table = Files.writeString(
                    cluster.folder.resolve("hosts.csv"),
                    "name,owner,domain-key\ntax,finance,\nshop,sales,\nwiki,legal,main-key\n");
            cluster.says(
                    0,
                    "client",
                    "add",
                    "--from",
                    table.toString(),
                    "--source",
                    "/srv",
                    "--passphrase-file",
                    passphrase);
            Path file = Files.writeString(
                    cluster.folder.resolve("more.yaml"), "clients:\n  crm:\n    source: /srv\n    owner: sales\n");
            cluster.says(0, "apply", "-f", file.toString());
            assertThat(cluster.says(0, "apply", "-f", file.toString())).contains("Nothing to change");
            for (String has : List.of("tax owner-finance", "shop owner-sales", "crm owner-sales", "wiki main-key")) {
                assertThat(cluster.says(0, "client", "show", has.split(" ", 2)[0]))
                        .containsPattern("domainKey +" + has.split(" ", 2)[1]);
            }

            assertThat(cluster.says(6, "find", "file 7"))
                    .contains(CRIT + ":/", "--all-owners")
                    .doesNotContain("pay:/");
            assertThat(cluster.says(0, "find", "file 7", "--owner", "finance"))
                    .contains("pay:/")
                    .doesNotContain(CRIT + ":/");
            assertThat(cluster.says(0, "find", "file 7", "--all-owners")).contains(CRIT + ":/", "pay:/");
        }
    }

    /** Adds a client with the same files as the cluster's first one. */
    private void addTwin(String name, int host, String... more) throws Exception {
        List<String> options = new ArrayList<>(List.of("--address", cluster.local(host) + ":3456"));
        options.addAll(List.of(more));
        cluster.holdfast.addClient(name, cluster.source, options.toArray(String[]::new));
        cluster.launch.startAgent(name + "-local");
    }

    /** Backs a client up. @return the bytes by which the active site's store has grown */
    private long sent(String client) throws Exception {
        long before = stored();
        JobView job = cluster.holdfast.backup(client, false);
        assertThat(job.state()).as(job.message()).isEqualTo(JobView.State.COMPLETE);
        return stored() - before;
    }

    private long stored() throws Exception {
        var status = cluster.holdfast.status();
        return status.stores().stream()
                .filter(store -> store.site().equals(status.activeSite()))
                .mapToLong(store -> store.packBytes())
                .sum();
    }
}
