package io.holdfast.chaos.feature;

import static io.holdfast.chaos.feature.SmallCluster.CLIENT;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chaos.fault.FaultAssumptions;
import io.holdfast.chaos.fault.FillableDisk;
import io.holdfast.drill.StoreDifference;
import io.holdfast.drill.process.CliDriver.Result;
import io.holdfast.drill.tree.TreeComparer;
import io.holdfast.drill.tree.TreeDigest;
import io.holdfast.drill.tree.TreeMutator;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/**
 * One cluster has every mishap of docs/runbooks, and is mended by the commands of the page alone. After each, its
 * very first backup is restored and compared. Each test can run alone; of several that fail, look at the first.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class RunbooksIT {
    private final Map<String, String> values = new HashMap<>();
    private SmallCluster cluster;
    private RunbookMachines machines;
    private MailSink relay;
    private Path home;
    private UUID first;
    private TreeDigest firstTree;

    @BeforeAll
    void beforeTheBadDay() throws Exception {
        cluster = new SmallCluster();
        machines = new RunbookMachines(cluster);
        home = cluster.folder.resolve("cluster");
        relay = new MailSink();
        values.put("relay.example.org:25", relay.address());
        values.put("db1", CLIENT);
        values.put("/srv/holdfast", home.toString());
        values.put("/srv/data", cluster.source.toString());
        values.put("cluster.yaml", cluster.folder.resolve("cluster.yaml").toString());
        values.put("/mnt/usb", cluster.folder.toString());
        values.put("bob", "operator");
        values.put("20G", "120M");
        // Made before the lock, so a thief can expire it.
        firstTree = TreeDigest.of(cluster.source);
        first = protectedBackup();
        page("README.md").follow();
    }

    @AfterEach
    void theFirstBackupIsWhole() throws Exception {
        cluster.restoresTo(first, firstTree, UUID.randomUUID().toString());
    }

    @AfterAll
    void end() throws IOException {
        cluster.close();
        relay.close();
    }

    /** One disk has all of the node: store, log and catalog. A backup fills it, and another program takes the rest. */
    @Test
    @Order(1)
    void fullDiskRunbookWorks() throws Exception {
        Path dump = cluster.source.resolve("core.dump");
        try (FillableDisk disk = smallDisk(300L << 20, 40L << 20)) {
            TreeMutator.writeRandom(dump, 150L << 20, 1);
            assertThat(cluster.says(1, "backup", CLIENT)).contains("FAILED");
            assertThat(machines.type("l1", "cat /dev/zero > " + disk.folder() + "/log")
                            .out())
                    .contains("No space left");
            assertThat(cluster.holdfast.execute("backup", CLIENT).exit()).isNotZero();

            page("full-disk.md").follow();

            Files.delete(dump);
            leave(disk);
        }
    }

    @Test
    @Order(2)
    void lostStorageRunbookWorks() throws Exception {
        SmallCluster.deleteTree(cluster.launch.storeFolder("l1"));
        work("after-the-disk");

        page("lost-storage.md").follow();

        assertThat(cluster.holdfast.storages().getFirst().servedAt()).isEqualTo("local");
        assertStoresAreLevel();
    }

    /** A client and its stand-in have the same folder here, so it is emptied where the other machine's is meant. */
    @Test
    @Order(3)
    void lostSiteRunbookWorks() throws Exception {
        Path www = Files.createDirectory(cluster.folder.resolve("www"));
        Files.writeString(www.resolve("index.html"), "of a client without a stand-in");
        TreeDigest site = TreeDigest.of(www);
        values.put("/var/www", www.toString());
        values.put("/srv/late", cluster.folder.resolve("late").toString());
        values.put("web1.dr.example", cluster.dr(23));
        cluster.holdfast.addClient("web1", www, "--address", cluster.local(23) + ":3456");
        cluster.launch.startAgent("web1-local");
        cluster.await(() -> cluster.holdfast.execute("backup", "web1"), said -> said.exit() == 0);
        TreeDigest known = work("known-at-dr");
        protectedBackup();
        cluster.processes.kill(List.of("d1"));
        TreeDigest late = work("never-seen-by-dr");
        UUID unseen = cluster.backup();
        cluster.says(0, "schedule", "add", "unseen", "--cron", "0 3 * * *");
        cluster.processes.kill(List.of("l1", "agent-crit-local", "agent-web1-local"));
        SmallCluster.deleteTree(www);
        SmallCluster.deleteTree(cluster.source);
        cluster.launch.startServer("d1");

        Runbook page = page("lost-site.md");
        page.followUpTo("When local is back");
        assertSame(known, cluster.source);
        assertSame(site, www);
        TreeDigest atDr = work("made-at-dr");
        // Both machines have one folder here, which the plan warms with the newest backup.
        cluster.says(0, "backup", "crit", "--wait-for", "local");
        cluster.launch.startAgent("crit-local");
        cluster.launch.startAgent("web1-local");
        page.followUpTo("If production lacks something");
        cluster.awaitStatus(status -> status.replication().equals("SYNC"));
        Result refused = cluster.holdfast.execute("plan", "run", "critical", "--to", "local", "--yes");
        assertThat(refused.exit()).as("%s", refused).isEqualTo(3);
        assertThat(refused.err()).contains(unseen.toString(), "holdfast reconcile release crit");
        assertThat(cluster.holdfast.status().activeSite()).isEqualTo("dr");
        page.follow();

        assertSame(atDr, cluster.source);
        assertSame(late, cluster.folder.resolve("late"));
        cluster.says(0, "schedule", "show", "unseen");
    }

    /** First DR's, then local's: in the end no byte is on a disk that it was backed up to. */
    @Test
    @Order(4)
    void lostNodeRunbookWorks() throws Exception {
        burn("d1");
        page("lost-node.md").follow();
        assertStoresAreLevel();

        burn("l1");
        cluster.await(cluster.holdfast::failover, _ -> true);
        Map<String, String> atLocal = new HashMap<>(values);
        atLocal.put("d1", "l1");
        new Runbook("lost-node.md", atLocal, machines).follow();
        assertStoresAreLevel();
        cluster.holdfast.switchover("local");
    }

    @Test
    @Order(5)
    void lostLaptopRunbookWorks() throws Exception {
        String settings = cluster.says(0, "export");
        Files.writeString(cluster.folder.resolve("cluster.yaml"), settings);
        Files.move(cluster.folder.resolve("laptop"), cluster.folder.resolve("thief"));
        for (String harm : List.of(
                "expire " + first,
                "retention set keep-35-days P15D",
                "client set crit --exclude '*.db'",
                "client add his --address " + cluster.local(66) + " --source /etc",
                "operator revoke operator")) {
            Result said = as("thief", harm);
            assertThat(said.exit()).as("%s", said).isZero();
        }
        cluster.await(() -> cluster.holdfast.execute("backups"), said -> said.exit() != 0);

        page("lost-laptop.md").follow();

        assertThat(as("thief", "backups").exit()).isNotZero();
        // The comments at the end list the operators, whom the runbook replaces.
        assertThat(as("laptop", "export").out()).startsWith(settings.split("(?<=# For reference only)")[0]);
        assertThat(cluster.says(0, "undelete")).contains("Nothing is pending deletion");
        // The runbook has also taken back the release of the lost site's late backup.
        cluster.holdfast.execute("reconcile", "release", "crit", "--yes", "--reason", "merged");
        assertThat(cluster.says(0, "invitation", "list")).doesNotContain("open");
    }

    @Test
    @Order(6)
    void ransomwareRunbookWorks() throws Exception {
        TreeDigest clean = work("the-day-before");
        protectedBackup();
        values.put("2026-03-01 23:00", Instant.now().toString());
        try (Stream<Path> files = Files.walk(cluster.source)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                TreeMutator.writeRandom(Path.of(file + ".locked"), Files.size(file), file.hashCode());
                Files.delete(file);
            }
        }
        protectedBackup();

        Runbook page = page("ransomware.md");
        page.followUpTo("Reinstall the client");
        assertThat(cluster.holdfast.execute("backup", CLIENT).exit())
                .as("with the stolen keys")
                .isNotZero();
        cluster.processes.kill(List.of("agent-crit-local"));
        SmallCluster.deleteTree(home.resolve("agents/crit-local"));
        SmallCluster.deleteTree(cluster.source);
        page.follow();

        assertSame(clean, cluster.source);
    }

    /** The thief's first backup fits, and his second takes all that the store gives him. */
    @Test
    @Order(7)
    void stolenClientRunbookWorks() throws Exception {
        Path his = Files.createDirectory(cluster.folder.resolve("lap7"));
        cluster.says(0, "policy", "add", "unlocked", "--retention", "P35D");
        cluster.says(0, "group add laptops --schedule nightly --policy unlocked --device backup-media".split(" "));
        Result added = machines.type(
                "",
                "holdfast client add lap7 --invite --group laptops --source %s --address %s:3456"
                        .formatted(his, cluster.local(24)));
        assertThat(added.exit()).as("%s", added).isZero();
        String line =
                added.out().lines().filter(l -> l.endsWith(" join")).findAny().orElseThrow();
        assertThat(machines.type("lap7", line.strip()).exit()).isZero();
        try (FillableDisk disk = smallDisk(400L << 20, 120L << 20)) {
            TreeMutator.writeRandom(his.resolve("first"), 20L << 20, 2);
            cluster.await(() -> cluster.holdfast.execute("backup", "lap7"), said -> said.exit() == 0);
            TreeMutator.writeRandom(his.resolve("second"), 150L << 20, 3);
            assertThat(cluster.says(1, "backup", "lap7")).contains("No space left");
            work("during-the-flood");

            page("stolen-client.md").follow();

            assertThat(cluster.holdfast.execute("backup", "lap7").exit()).isNotZero();
            leave(disk);
        }
    }

    /** Moves all of node l1 to a disk that has so much, and so much of it free. */
    private FillableDisk smallDisk(long bytes, long free) throws Exception {
        Path mount = cluster.folder.resolve("disk" + bytes);
        FillableDisk disk = FaultAssumptions.orSkip(() -> FillableDisk.mount(mount, bytes));
        try {
            whileStopped("cp -a --sparse=never %1$s/. %2$s && rm -r %1$s && ln -s %2$s %1$s"
                    .formatted(home.resolve("nodes/l1/data"), disk.folder()));
            disk.fill(free);
            return disk;
        } catch (Exception | AssertionError e) {
            disk.close();
            throw e;
        }
    }

    private void leave(FillableDisk disk) throws Exception {
        whileStopped("rm -f %1$s %2$s/{log,ballast} && cp -a %2$s %1$s"
                .formatted(home.resolve("nodes/l1/data"), disk.folder()));
    }

    private Result as(String machine, String command) throws Exception {
        return machines.type(
                machine, "holdfast " + command + " --context " + cluster.folder.resolve(machine + "/context.json"));
    }

    private void burn(String node) throws Exception {
        cluster.processes.kill(List.of(node));
        SmallCluster.deleteTree(home.resolve("nodes/" + node));
    }

    private Runbook page(String name) throws IOException {
        return new Runbook(name, values, machines);
    }

    /** Somebody writes a file on the client. @return all that it has then */
    private TreeDigest work(String file) throws IOException {
        TreeMutator.writeRandom(cluster.source.resolve(file), 300_000, file.hashCode());
        return TreeDigest.of(cluster.source);
    }

    private UUID protectedBackup() throws Exception {
        UUID piece = cluster.backup();
        cluster.awaitStatus(s -> s.unprotectedPieces() == 0 && s.replication().equals("SYNC"));
        return piece;
    }

    private void whileStopped(String command) throws Exception {
        cluster.processes.kill(List.of("l1"));
        assertThat(machines.type("l1", command).exit()).isZero();
        cluster.launch.startServer("l1");
        cluster.await(cluster.holdfast::storages, _ -> true);
    }

    private void assertStoresAreLevel() throws Exception {
        cluster.await(
                () -> StoreDifference.between(cluster.launch.storeFolder("l1"), cluster.launch.storeFolder("d1")),
                d -> d.missingAtFirst() == 0 && d.missingAtSecond() == 0);
    }

    private static void assertSame(TreeDigest expected, Path tree) throws IOException {
        assertThat(new TreeComparer(0, 0).compare(expected, TreeDigest.of(tree)).differences())
                .isEmpty();
    }
}
