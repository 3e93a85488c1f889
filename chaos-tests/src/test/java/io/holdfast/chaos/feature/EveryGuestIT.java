package io.holdfast.chaos.feature;

import static java.nio.file.StandardOpenOption.APPEND;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chaos.vm.PrivateLibvirt;
import io.holdfast.drill.process.CliDriver;
import io.holdfast.node.api.PieceView;
import io.holdfast.node.api.StatusView;
import io.holdfast.node.api.WarmCopyView;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The source {@code libvirt://*}, on a host and its stand-in with a libvirt each. Needs root. */
class EveryGuestIT {
    private static final String ALL = "libvirt://*";

    private SmallCluster cluster;
    private PrivateLibvirt host;
    private PrivateLibvirt standIn;

    private void start(SmallCluster started) throws Exception {
        cluster = started;
        host = new PrivateLibvirt(cluster.folder.resolve("host"));
        standIn = new PrivateLibvirt(cluster.folder.resolve("dr"));
        serve(host, "crit-local");
        serve(standIn, "crit-dr");
    }

    /** The guests have no system, so nothing should wait for their boot. */
    private void serve(PrivateLibvirt libvirt, String agent) throws Exception {
        Path config = cluster.launch.programs().agentConfig(agent);
        libvirt.serve(config);
        Files.writeString(config.resolveSibling("data/libvirt.conf"), "boot-seconds = 1\n", APPEND);
    }

    private void runPlan(String... options) throws Exception {
        List<String> words = new ArrayList<>(List.of("plan", "run", "critical", "--trusted", "--yes"));
        words.addAll(List.of(options));
        run(0, words.toArray(String[]::new));
        cluster.awaitStatus(status -> status.openJobs() == 0);
    }

    @AfterEach
    void stop() throws Exception {
        try (SmallCluster _ = cluster;
                PrivateLibvirt _ = standIn) {
            host.close();
        }
    }

    @Test
    void eachBackupFindsTheGuestsAndNamesWhatItLacks() throws Exception {
        start(new SmallCluster());
        assertThat(run(3, "client", "set", "crit", "--source", ALL + "?exept:a", "--yes"))
                .contains("except");
        run(3, "client", "set", "crit", "--source", ALL, "--source", ALL + "?except:a", "--yes");
        sources(ALL);
        assertThat(run(1, "backup", "crit")).contains("no guest");

        define(host, "web");
        run(0, "backup", "crit");
        assertThat(newest().sources()).containsExactly("libvirt://web");

        for (String name : List.of("db", "ci-1", "old 01", "holdfast-test-0123456789ab")) {
            define(host, name);
        }
        host.sh("virsh start web");
        String some = ALL + "?except:ci-*";
        sources(some, "libvirt://db?checkpoints:no", cluster.source.toString());
        run(0, "backup", "crit");
        assertThat(newest().sources())
                .containsExactly(
                        "libvirt://db?checkpoints:no", cluster.source.toString(), "libvirt://old 01", "libvirt://web");
        assertThat(run(0, "backup", "crit", "--verbose")).contains("changed blocks");
        assertThat(run(0, "export")).contains(some).doesNotContain("libvirt://web");
        PieceView lastOfOld = newest();

        host.sh("mv db.qcow2 away");
        assertThat(run(6, "backup", "crit")).contains("libvirt://db");
        assertThat(newest().optional()).containsEntry("lacks", "libvirt://db?checkpoints:no");
        host.sh("mv away db.qcow2");

        host.sh("virsh undefine 'old 01'");
        assertThat(run(6, "backup", "crit")).contains("vanished: old 01");
        assertThat(newest().optional()).doesNotContainKeys("lacks", "partial");
        assertThat(run(5, "status")).contains("vanished: old 01", "holdfast client guests crit");
        assertThat(run(0, "client", "guests", "crit"))
                .contains("--acknowledge 'old 01'")
                .doesNotContain("ci-1");
        run(3, "client", "guests", "crit", "--release", "web", "--yes");
        run(2, "client", "guests", "crit", "--acknowledge", "nobody");
        run(0, "client", "guests", "crit", "--acknowledge", "old 01");
        run(0, "backup", "crit");
        cluster.awaitStatus(status ->
                status.needs().stream().noneMatch(need -> need.subject().startsWith("client ")));
        assertThat(run(0, "retention", "show", "--pieces", "--json"))
                .contains("the last backup of guest old 01", lastOfOld.piece().toString());
        run(0, "restore", "crit:libvirt://old 01", "--target", "disk://" + host.folder() + "/back.qcow2?disk:vda");
        host.sh("qemu-img compare back.qcow2 'old 01.qcow2'");
        run(0, "client", "guests", "crit", "--release", "old 01", "--yes");
        assertThat(run(0, "retention", "show", "--pieces", "--json")).doesNotContain("old 01, until");
        cluster.await(() -> run(0, "audit", "list"), log -> log.contains("release guests"));

        run(0, "backup", "crit", "--source", some);
        assertThat(newest().sources()).containsExactly("libvirt://db?checkpoints:no", "libvirt://web");
        assertThat(newest().optional()).containsKey("partial");

        host.sh("virsh undefine db --checkpoints-metadata");
        sources(some);
        run(6, "backup", "crit");
        define(host, "db");
        run(0, "backup", "crit");
        assertThat(run(0, "hold", "list")).contains("vanished guest db");
        sources(some, cluster.source.toString());

        define(host, "it&apos;s");
        assertThat(run(6, "backup", "crit")).contains("it's", "cannot be used");
        assertThat(newest().optional()).containsEntry("lacks", some);

        host.close();
        assertThat(run(6, "backup", "crit")).contains("could not be listed").doesNotContain("vanished");
        assertThat(newest().optional().get("lacks")).contains(some, "libvirt://web");
        assertThat(cluster.holdfast.status().needs())
                .anyMatch(need -> need.subject().equals("client crit"));
    }

    @Test
    void theGuestsAreWarmedRecoveredAtDrAndMovedHome() throws Exception {
        start(new SmallCluster());
        define(host, "web");
        host.sh("virsh start web");
        sources("libvirt://web");
        run(0, "backup", "crit");
        sources(ALL);
        assertThat(run(0, "client", "guests", "crit"))
                .as("before the pattern's first backup")
                .contains("web");
        run(0, "client", "set", "crit", "--warm", "--yes");
        define(host, "db");
        host.sh("touch -d '4 days ago' db.qcow2");
        run(0, "backup", "crit");
        host.sh("virsh destroy web");
        StatusView warm = cluster.awaitStatus(
                s -> s.warm().stream().allMatch(copy -> copy.state() == WarmCopyView.State.CURRENT));
        assertThat(warm.warm()).map(WarmCopyView::source).containsExactly("libvirt://db", "libvirt://web");
        assertThat(run(0, "rehearse")).contains("libvirt://db: disks compared", "libvirt://web: disks compared");

        cluster.loseLocalSiteAndFailOver();
        assertThat(run(1, "backup", "crit")).contains("has no guest web").doesNotContain("vanished");

        runPlan();
        assertThat(standIn.sh("virsh list --name").lines()).as("db is retired").containsExactly("web");
        define(standIn, "new");
        standIn.sh("virsh start new");
        run(4, "backup", "crit");
        assertThat(newest().sources()).containsExactly("libvirt://db", "libvirt://new", "libvirt://web");
        assertThat(newest().optional()).doesNotContainKey("unconfirmed");

        cluster.launch.startServer("l1");
        cluster.launch.startAgent("crit-local");
        cluster.awaitStatus(s -> s.replication().equals("SYNC") && s.unprotectedPieces() == 0);
        // These guests have no system that could shut down.
        standIn.sh("virsh destroy new; virsh destroy web");
        runPlan("--to", "local");
        assertThat(host.sh("virsh list --name").lines()).containsExactlyInAnyOrder("new", "web");
        assertThat(host.sh("virsh list --inactive --name").lines()).containsExactly("db");
        run(0, "backup", "crit");
        run(0, "restore", "crit:libvirt://new", "--target", "disk://" + host.folder() + "/back.qcow2?disk:vda");
        host.sh("qemu-img compare back.qcow2 ../dr/new.qcow2");
    }

    @Test
    void aClusterThatIsRecoveredFromItsStoreKnowsTheGuests() throws Exception {
        start(SmallCluster.oneSite());
        define(host, "web");
        define(host, "old");
        sources(ALL);
        run(0, "backup", "crit");
        host.sh("virsh undefine old");
        run(6, "backup", "crit");
        String guests = run(0, "client", "guests", "crit");
        cluster.processes.kill(List.of("l1"));
        cluster.sh("""
                mv cluster/nodes/l1 lost; rm -r cluster/{operator,ca,root,resources.json}
                mkdir -p cluster/nodes/l1/data; mv lost/data/store cluster/nodes/l1/data
                """);
        Path home = cluster.folder.resolve("cluster");

        RecoverIT.bare(
                0,
                "recover",
                "--dir",
                home,
                "--node",
                "l1",
                "--yes",
                "--mbr",
                home.resolve("mbr.json"),
                "--passphrase-file",
                cluster.passphrase);

        cluster.launch.startServer("l1");
        cluster.awaitStatus(s -> s.role().equals("ACTIVE") && s.leader() != null);
        assertThat(run(0, "client", "guests", "crit")).isEqualTo(guests).contains("vanished");
        run(0, "restore", "crit:libvirt://old");
        run(0, "backup", "crit");
        assertThat(newest().sources()).containsExactly("libvirt://old", "libvirt://web");
    }

    /** Defines a guest whose disk has data of its own. */
    private static void define(PrivateLibvirt libvirt, String name) throws Exception {
        String image = name.replace("&apos;", "") + ".qcow2";
        libvirt.sh("head -c 1M /dev/urandom >data; qemu-img convert -f raw -O qcow2 data '" + image + "'");
        libvirt.define(name, "", image);
    }

    private void sources(String... sources) {
        List<String> words = new ArrayList<>(List.of("client", "set", "crit", "--yes"));
        for (String source : sources) {
            words.addAll(List.of("--source", source));
        }
        run(0, words.toArray(String[]::new));
    }

    private PieceView newest() throws Exception {
        return cluster.holdfast.pieces().stream()
                .max(Comparator.comparingLong(piece -> piece.backupTime().micros()))
                .orElseThrow();
    }

    private String run(int exit, String... words) {
        CliDriver.Result said = cluster.holdfast.execute(words);
        assertThat(said.exit()).as("%s: %s", List.of(words), said).isEqualTo(exit);
        return said.out() + said.err();
    }
}
