package io.holdfast.chaos.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chaos.kit.TestCliDriver;
import io.holdfast.node.api.BackupLabel;
import io.holdfast.node.api.JobView;
import io.holdfast.node.api.StatusView;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A machine with outdated files takes over. Both agents read one folder, into which the test puts the disk of the machine at work. */
class MachineInServiceIT {
    private SmallCluster cluster;
    private int restores;

    @BeforeEach
    void backUpDecember() throws Exception {
        cluster = new SmallCluster();
        cluster.sh(
                "rm -r source/*; echo march >source/f; touch -d -1hour source/f; cp -a source march; echo december >source/f");
        cluster.backup();
        cluster.awaitAllProtected();
    }

    @AfterEach
    void stop() throws Exception {
        cluster.close();
    }

    @Test
    void aRestoreConfirmsTheStandInAndThenTheOriginal() throws Exception {
        cluster.loseLocalSiteAndFailOver();
        cluster.sh("mv source december; cp -a march source");
        assertThat(cluster.holdfast.status().notes())
                .anyMatch(note -> note.contains("outdated data, for 1 client: crit"));
        JobView stale = cluster.holdfast.backup("crit", false);

        assertThat(stale.safety().green()).isFalse();
        assertThat(cluster.says(0, "backups")).containsPattern("unconfirmed +stand-in " + cluster.dr(22));
        assertThat(confirmCommands()).containsExactly("holdfast client confirm crit");
        assertThat(restored()).isEqualTo("december");
        assertThat(restored("--last-clean")).isEqualTo("december");
        assertThat(fromStore("d1")).isEqualTo("december");
        assertThat(cluster.says(0, "versions", "crit:" + cluster.source + "/f"))
                .containsPattern(stale.piece() + " +unconfirmed");
        assertThat(cluster.says(0, "find", "f", "--client", "crit")).contains("(unconfirmed)");

        cluster.sh("echo written to >>source/f");
        restoreInPlace("--dry-run");
        cluster.backup();
        assertThat(restored()).as("an outdated file with a new time").isEqualTo("december");

        restoreInPlace();
        assertThat(confirmCommands()).isEmpty();
        cluster.sh("echo january >source/f");
        cluster.backup();
        assertThat(restored()).isEqualTo("january");

        cluster.launch.startServer("l1");
        cluster.launch.startAgent("crit-local");
        switchover("local");
        cluster.processes.kill(List.of("agent-crit-dr"));
        cluster.sh("rm -r source; mv december source");
        cluster.backup();
        assertThat(restored()).isEqualTo("january");
        assertThat(fromStore("l1")).isEqualTo("january");

        restoreInPlace();
        cluster.sh("echo february >source/f");
        cluster.backup();
        assertThat(restored()).isEqualTo("february");
    }

    @Test
    void theLivingOriginalIsBackedUpUntilAnOperatorConfirms() throws Exception {
        cluster.sh("""
                cp -a source local; cp -a march dr; echo january >local/f
                for site in local dr; do
                    hooks=cluster/agents/crit-$site/data/hooks; mkdir -p $hooks
                    printf '#!/bin/sh\\ncp -a %s/f %s\\n' "$PWD/$site" "$PWD/source" >$hooks/disk; chmod 755 $hooks/disk
                done
                """);
        cluster.says(0, "client", "set", "crit", "--run-before", "disk");
        switchover("dr");
        cluster.backup();

        assertThat(cluster.holdfast.pieces())
                .extracting(backup -> backup.facts().label())
                .containsExactly(BackupLabel.UNCONFIRMED, BackupLabel.GOOD, BackupLabel.NOT_CHECKED);
        assertThat(restored()).isEqualTo("january");

        cluster.says(2, "client", "confirm", "crit", "--source", "/mistyped");
        cluster.sh("echo copied >dr/f");
        cluster.says(0, "client", "confirm", "crit", "--always");
        assertThat(restored()).isEqualTo("copied");

        switchover("local");
        cluster.backup();
        assertThat(restored()).isEqualTo("january");
        assertThat(cluster.holdfast.pieces())
                .as("no further backup of the other machine")
                .hasSize(5);
    }

    @Test
    void aStandInWithCurrentDataConfirmsItselfAndTheCutOffOriginalDoesNotDisplaceIt() throws Exception {
        TestCliDriver dr = cluster.holdfast.restrictedTo("d1");
        try (var _ = cluster.cutLink()) {
            cluster.await(dr::status, status -> !status.members().stream().allMatch(StatusView.Member::reachable));
            dr.failover();
            cluster.sh("echo at dr >source/new");
            dr.backup("crit", false);
            cluster.sh("echo cut off >source/f");
            cluster.holdfast.restrictedTo("l1").backup("crit", false);
        }
        cluster.await(dr::reconcileReport, report -> report.state().equals("DONE"));

        assertThat(dr.pieces().getFirst().facts().label()).isEqualTo(BackupLabel.UNCONFIRMED);
        assertThat(restored()).isEqualTo("december");
        assertThat(cluster.folder.resolve("restored0/new")).hasContent("at dr");
    }

    @Test
    void aReplacedMachineIsUnconfirmedUntilItIsRestored() throws Exception {
        cluster.processes.kill(List.of("agent-crit-local"));
        cluster.sh("rm -r source/*; echo fresh >source/f");
        cluster.says(0, "client", "enrol", "crit", "--folder", "--passphrase-file", cluster.passphrase.toString());
        cluster.launch.startAgent("crit-local-2");

        cluster.holdfast.backup("crit", false);
        assertThat(cluster.says(0, "backups")).doesNotContain("stand-in");
        assertThat(confirmCommands()).containsExactly("holdfast client confirm crit");
        assertThat(restored()).isEqualTo("december");

        restoreInPlace();
        cluster.sh("echo january >source/f");
        cluster.holdfast.backup("crit", false);
        assertThat(confirmCommands()).isEmpty();
        assertThat(restored()).isEqualTo("january");
    }

    @Test
    void aRestoredFolderDoesNotConfirmTheOutdatedOneBesideIt() throws Exception {
        cluster.sh("mkdir -p srv/a srv/b; echo december | tee srv/a/f >srv/b/f");
        Path srv = cluster.folder.resolve("srv");
        cluster.says(0, "backup", "crit", "--source", srv + "/b");
        cluster.says(0, "backup", "crit", "--source", srv + "/a");
        cluster.awaitAllProtected();
        cluster.loseLocalSiteAndFailOver();
        cluster.sh("rm -r srv/a; cp -a march/f srv/b");
        cluster.says(0, "restore", "crit:" + srv + "/a", "--target", srv + "/a");
        cluster.says(0, "backup", "crit", "--source", srv + "/a", "--wait-for", "local");
        cluster.says(0, "backup", "crit", "--source", srv.toString(), "--wait-for", "local");

        cluster.says(0, "restore", "crit:" + srv + "/b", "--target", srv + "-b");
        assertThat(Path.of(srv + "-b", "f")).hasContent("december");
    }

    @Test
    void aRestoreDoesNotConfirmAFolderThatHasANewerBackup() throws Exception {
        cluster.sh("mkdir source/a; echo december >source/a/f");
        cluster.backup();
        cluster.sh("echo january >source/a/f");
        Path folder = cluster.source.resolve("a");
        cluster.says(0, "backup", "crit", "--source", folder.toString());
        cluster.awaitAllProtected();
        cluster.loseLocalSiteAndFailOver();

        restoreInPlace();
        cluster.backup();
        assertThat(confirmCommands()).hasSize(1);
        runPrintedRestore();

        assertThat(folder.resolve("f")).hasContent("january");
        assertThat(confirmCommands()).isEmpty();
    }

    @Test
    void theCommandsThatTheStatusPrintsConfirmOneSourceAfterAnother() throws Exception {
        cluster.sh("sqlite3 app.db 'CREATE TABLE t AS SELECT 12'; echo december >disk.img");
        cluster.says(
                0,
                "client",
                "set",
                "crit",
                "--yes",
                "--source",
                cluster.source.toString(),
                "--source",
                "sqlite://" + cluster.folder + "/app.db",
                "--source",
                "disk://" + cluster.folder + "/disk.img");
        cluster.backup();
        cluster.awaitAllProtected();
        cluster.loseLocalSiteAndFailOver();
        cluster.sh("cp -a march/f source; sqlite3 app.db 'DELETE FROM t'; echo february >disk.img");
        cluster.backup();

        runPrintedRestore();
        cluster.backup();
        assertThat(cluster.says(0, "versions", "crit:" + cluster.source + "/f", "--limit", "1"))
                .doesNotContain("unconfirmed");
        runPrintedRestore();
        runPrintedRestore();
        assertThat(confirmCommands()).isEmpty();
        assertThat(cluster.sh("cat source/f; head -1 disk.img; sqlite3 app.db 'SELECT * FROM t'"))
                .isEqualToIgnoringWhitespace("december december 12");
    }

    @Test
    void theWayHomeNamesABackupThatTheStandInNeverGot() throws Exception {
        cluster.stopDrSite();
        cluster.sh("echo january >source/f");
        UUID late = cluster.backup();
        cluster.failOverToStoppedDrSite();
        restoreInPlace();
        cluster.backup();

        cluster.launch.startServer("l1");
        cluster.launch.startAgent("crit-local");
        cluster.await(
                cluster.holdfast::reconcileReport, report -> report.state().equals("DONE"));
        assertThat(cluster.says(0, "reconcile")).contains("holdfast restore " + late);
        switchover("local");
        assertThat(cluster.says(6, "restore", "crit", "--target", cluster.source.toString(), "--overwrite", "changed"))
                .contains("holdfast restore " + late);
        assertThat(cluster.says(0, "reconcile")).contains("holdfast restore " + late);
        cluster.says(0, "reconcile", "release", "crit", "--yes", "--reason", "merged");
        assertThat(cluster.says(0, "reconcile")).doesNotContain("holdfast restore " + late);
    }

    private void runPrintedRestore() throws Exception {
        String words = cluster.says(5, "status").replaceFirst("(?s).*[(]holdfast (restore [^)]*).*", "$1");
        cluster.says(0, words.replace("'", "").split(" ", -1));
    }

    private void switchover(String site) throws Exception {
        cluster.awaitStatus(status -> status.replication().equals("SYNC"));
        cluster.awaitAllProtected();
        cluster.holdfast.switchover(site);
    }

    private List<String> confirmCommands() throws Exception {
        return cluster.holdfast.status().needs().stream()
                .filter(need -> need.kind().equals("unconfirmed"))
                .map(StatusView.Need::next)
                .toList();
    }

    private void restoreInPlace(String... more) {
        restore(cluster.source, more);
    }

    private String restored(String... more) throws Exception {
        Path target = cluster.folder.resolve("restored" + restores++);
        restore(target, more);
        return Files.readString(target.resolve("f")).strip();
    }

    private void restore(Path target, String... more) {
        cluster.says(
                0,
                Stream.concat(
                                Stream.of(
                                        "restore",
                                        "crit:" + cluster.source,
                                        "--target",
                                        target.toString(),
                                        "--overwrite",
                                        "changed"),
                                Stream.of(more))
                        .toArray(String[]::new));
    }

    private String fromStore(String node) throws Exception {
        Path target = cluster.folder.resolve("extracted" + restores++);
        cluster.says(
                0,
                "extract",
                "crit",
                "--store",
                cluster.launch.storeFolder(node).toString(),
                "--passphrase-file",
                cluster.passphrase.toString(),
                "--target",
                target.toString());
        return Files.readString(target.resolve("f")).strip();
    }
}
