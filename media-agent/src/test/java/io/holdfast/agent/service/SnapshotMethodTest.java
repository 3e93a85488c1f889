package io.holdfast.agent.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.agent.files.FilesMethod;
import io.holdfast.agent.files.SnapshotMethod;
import io.holdfast.agent.files.Unprivileged;
import io.holdfast.agent.method.Method;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.PieceWriter;
import io.holdfast.agent.proto.v1.BackupOrder;
import io.holdfast.agent.proto.v1.CancelRequest;
import io.holdfast.agent.proto.v1.JobEvent;
import io.holdfast.agent.proto.v1.JobOrder;
import io.holdfast.agent.proto.v1.LogLine;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.service.AgentFixture.Run;
import io.holdfast.chunk.memory.MemoryChunkStore;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Chunking;
import io.holdfast.standard.Identifier;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Iterator;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code READ:snap} on a real btrfs, ordered as a node does it. */
@Tag("slow")
class SnapshotMethodTest {
    private static final String AS_USER = "setpriv --reuid 4711 --regid 4711 --clear-groups ";

    @TempDir
    Path dir;

    private final StuckStore stuck = new StuckStore();
    private BtrfsDisk disk;
    private AgentFixture fixture;
    private Path top;
    private JobOrder last;

    @BeforeEach
    void start() throws Exception {
        top = dir.resolve("a disk");
        disk = BtrfsDisk.mount(dir.resolve("image"), top);
        disk.sh("btrfs -q subvolume create vol; mkdir -p vol/db/deep; echo 1 >vol/db/a; echo 1 >vol/db/deep/b");
        fixture = new AgentFixture(dir.resolve("cluster"), stuck.over(new MemoryChunkStore(UUID.randomUUID())));
    }

    @AfterEach
    void stop() throws Exception {
        if (disk != null) {
            stuck.released.countDown();
            try (BtrfsDisk _ = disk) {
                fixture.close();
                assertThat(disk.snapshots()).isSubsetOf("vol/db/old", "hidden/kept");
                assertThat(dir.resolve("cluster/agent/snapshots"))
                        .satisfiesAnyOf(
                                notes -> assertThat(notes).doesNotExist(),
                                notes -> assertThat(notes).isEmptyDirectory());
            }
        }
    }

    private JobOrder.Builder order(String params, Path source) {
        return fixture.backupOrder(source, "incremental").setInput(fixture.agentId("READ" + params, source.toString()));
    }

    /** An order whose program after the snapshot is this script, run in the disk's top folder. */
    private JobOrder.Builder thenRun(String script, JobOrder.Builder order) throws IOException {
        order.getBackupBuilder().setRunAfter(hook("thaw", script)).setRunSeconds(60);
        return order;
    }

    private String hook(String name, String script) throws IOException {
        Path file = Files.createDirectories(dir.resolve("cluster/agent/hooks")).resolve(name);
        Files.writeString(file, "#!/bin/sh -e\ncd '" + top + "'\n" + script + "\n");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
        return name;
    }

    private Run run(JobOrder.Builder order) {
        stuck.released.countDown();
        last = order.build();
        return fixture.run(last);
    }

    private Run whole(JobOrder.Builder order) {
        Run run = run(order);
        assertThat(run.outcome.getState()).as("%s %s", run.outcome, run.log).isEqualTo(Outcome.State.COMPLETED);
        return run;
    }

    private Path restored(Run backup) {
        Path target = dir.resolve("restored-" + UUID.randomUUID());
        Run run = fixture.run(fixture.restoreOrder(last, backup.outcome, target).build());
        assertThat(run.outcome.getState()).as("%s", run.log).isEqualTo(Outcome.State.COMPLETED);
        return target;
    }

    @Test
    void theBackupIsTheMomentBetweenTheTwoPrograms() throws Exception {
        JobOrder.Builder order =
                thenRun("echo $HOLDFAST_STATE >vol/db/a; mv vol/db vol/moved", order(":snap", top.resolve("vol/db")));
        order.getBackupBuilder().setRunBefore(hook("freeze", "echo frozen >vol/db/a"));
        Path back = restored(whole(order));
        assertThat(back.resolve("a")).hasContent("frozen");
        assertThat(back.resolve("deep/b")).hasContent("1");
        assertThat(top.resolve("vol/moved/a")).hasContent("SNAPSHOT");
    }

    @Test
    void thePieceIsThatOfABackupWithoutSnapshotAndNothingIsReadTwice() throws Exception {
        disk.sh("""
                btrfs -q subvolume create vol/db/deep/inner; echo 1 >vol/db/deep/inner/c
                ln vol/db/a vol/db/link; chown 1:1 vol/db/deep/inner; chmod 750 vol/db/deep/inner
                mkdir .holdfast-snapshots -m 700\
                """);
        Files.setAttribute(top.resolve("vol/db/deep/inner"), "user:tag", new byte[] {1});
        Run first = whole(order(":snap", top));
        assertThat(first.outcome.getFilesTotal()).isEqualTo(4);
        for (String params : new String[] {":snap", "", ":snap"}) {
            disk.sh("btrfs -q subvolume create .holdfast-snapshots/other$$"); // takes a device
            // number
            Outcome next = whole(order(params, top)).outcome;
            assertThat(next.getTotals().getBytesRead()).as(params).isZero();
            assertThat(next.getFilesUnchanged()).isEqualTo(4);
            assertThat(next.getRoot()).isEqualTo(first.outcome.getRoot());
            assertThat(next.getMountedList()).isEqualTo(first.outcome.getMountedList());
        }
        disk.sh("echo 22 >vol/db/deep/inner/c");
        assertThat(whole(order(":snap", top)).outcome.getTotals().getBytesRead())
                .isEqualTo(3);
    }

    @Test
    void subvolumesAndMountsBelowTheSourceAreHeldOrWarnedOf() throws Exception {
        disk.sh("""
                cd vol/db; mkdir other memory bound ../../beside; touch file
                btrfs -q subvolume create deep/inner; btrfs -q subvolume create deep/inner/most
                btrfs -q subvolume create skipped; echo 1 >deep/inner/most/c; echo 1 >../../beside/c
                btrfs -q subvolume snapshot -r deep/inner/most old
                mount -t tmpfs none memory; echo 1 >memory/c
                mount --bind ../../beside bound; mount --bind a file\
                """);
        try (BtrfsDisk other = BtrfsDisk.mount(dir.resolve("image2"), top.resolve("vol/db/other"))) {
            other.sh("echo 1 >c");
            JobOrder.Builder order = thenRun(
                    "cd vol/db; for d in deep/inner/most other memory bound; do echo 2 >$d/c; done",
                    order(":snap", top.resolve("vol/db")));
            order.getBackupBuilder().addExclude("skipped");
            Run run = run(order);
            assertThat(run.logOf(LogLine.Level.INFO)).contains(": is read from 4 snapshots");
            assertThat(run.logOf(LogLine.Level.WARNING))
                    .satisfiesExactlyInAnyOrder(
                            line -> assertThat(line).startsWith("memory: ").contains("without a snapshot", "tmpfs"),
                            line -> assertThat(line).startsWith("bound: ").contains("only a part of its subvolume"),
                            line -> assertThat(line).startsWith("file: ").contains("a file is mounted"));
            Path back = dir.resolve("incomplete");
            Run restore =
                    fixture.run(fixture.restoreOrder(last, run.outcome, back).build());
            assertThat(restore.outcome.getState()).isEqualTo(Outcome.State.COMPLETED_WITH_WARNINGS);
            assertThat(restore.logOf(LogLine.Level.WARNING))
                    .singleElement()
                    .asString()
                    .contains("incomplete at " + top.resolve("vol/db/file"));
            assertThat(back.resolve("deep/inner/most/c")).hasContent("1");
            assertThat(back.resolve("other/c")).hasContent("1");
            assertThat(back.resolve("old/c")).hasContent("1");
            assertThat(back.resolve("memory/c")).hasContent("2");
            assertThat(other.snapshots()).isEmpty();

            disk.sh("umount vol/db/file vol/db/bound");
            run = whole(order(":snap,one-file-system", top.resolve("vol/db")));
            assertThat(run.logOf(LogLine.Level.INFO))
                    .contains(": is read from 1 snapshot")
                    .anyMatch(line -> line.startsWith("deep/inner: another file system"));
            assertThat(restored(run).resolve("other")).isEmptyDirectory();
        }
    }

    @Test
    void severalSourcesNeedOnlyThemselvesOnBtrfs() throws Exception {
        disk.sh("echo 1 >one; echo 1 >vol/unwanted");
        String sources = ":snap,source:%1$s/one,source:%1$s/vol/db/deep".formatted(top);
        Path back = restored(whole(thenRun("echo 2 >one; rm -r vol/db", order(sources, dir))));
        assertThat(back.resolve("a disk/one")).hasContent("1");
        assertThat(back.resolve("a disk/vol/db/deep/b")).hasContent("1");
        assertThat(back.resolve("a disk/vol/unwanted")).doesNotExist();
    }

    @Test
    void aSourceMayBeOneFile() throws Exception {
        Run run = whole(thenRun("echo longer >vol/db/a", order(":snap", top.resolve("vol/db/a"))));
        assertThat(run.outcome.getSourceBytes()).isEqualTo(2);
    }

    @Test
    void withoutSnapshotsThereIsNoBackupAndWhatWasFrozenIsThawed() throws Exception {
        disk.sh("mkdir memory; mount -t tmpfs none memory");
        String sources = ":snap,source:%1$s/vol,source:%1$s/memory".formatted(top);
        Run run = run(thenRun("echo $HOLDFAST_STATE >told", order(sources, top)));
        assertThat(run.outcome.getState()).isEqualTo(Outcome.State.FAILED);
        assertThat(run.outcome.getMessage()).contains(top + "/memory", "nothing was backed up", "on tmpfs");
        assertThat(top.resolve("told")).hasContent("FAILED");
    }

    @Test
    void aProgramThatFailsAfterTheSnapshotIsAWarning() throws Exception {
        Outcome outcome = run(thenRun("exit 1", order(":snap", top.resolve("vol")))).outcome;
        assertThat(outcome.getState()).isEqualTo(Outcome.State.COMPLETED_WITH_WARNINGS);
        assertThat(outcome.getAfterFailed()).isTrue();
        assertThat(outcome.getWarnings()).isEqualTo(1);
    }

    @Test
    void theSnapshotIsReadOnlyAndClosedAndGoesWithACancel() throws Exception {
        disk.sh("chown -R 4711 .");
        JobOrder order = thenRun("true", order(":snap", top.resolve("vol"))).build();
        Iterator<JobEvent> events = fixture.agent().run(order);
        stuck.asked.await();
        assertThat(disk.snapshots()).hasSize(1);
        String file = disk.snapshots().getFirst() + "/db/a";
        assertThat(disk.sh("cat " + file + "; ! touch " + file)).contains("1", "Read-only");
        assertThat(disk.sh(AS_USER + "cat vol/db/a; ! " + AS_USER + "cat " + file))
                .contains("Permission denied");
        assertThat(dir.resolve("cluster/agent/jobs").toFile().listFiles())
                .as("a crash would not run the second program again")
                .singleElement()
                .satisfies(running -> assertThat(running).isEmpty());
        fixture.agent()
                .cancel(CancelRequest.newBuilder()
                        .setContext(fixture.context())
                        .setJob(order.getJob())
                        .build());
        stuck.released.countDown();
        assertThat(AgentFixture.collect(events).outcome.getState()).isEqualTo(Outcome.State.CANCELLED);
        assertThat(disk.snapshots()).isEmpty();
    }

    /** A backup of an agent that does nothing more, as if it were killed, once its snapshot is taken. */
    private Method.FromSnapshot abandoned() throws IOException {
        UUID job = UUID.randomUUID();
        CatalogRecord row = new CatalogRecord(
                job, job, "c", "/", "files/full", "o", fixture.storageId("READ"), 1, 2, 0, "main", Map.of());
        Method.Backup backup = new Method.Backup(
                Identifier.parse(fixture.agentId("READ:snap", top + "/vol")),
                new PieceWriter.Spec(job, row, Chunking.DEFAULT),
                fixture.keys,
                true,
                fixture.epoch,
                BackupOrder.getDefaultInstance());
        FilesMethod files = new FilesMethod("1", dir, 1, AgentFixture.AHEAD);
        return (Method.FromSnapshot)
                new SnapshotMethod(files, dir.resolve("cluster/agent/snapshots"), AgentFixture.AHEAD).source(backup);
    }

    @Test
    void theNextStartRemovesWhatAKilledAgentLeftAndNothingElse() throws Exception {
        abandoned().take(new JobMonitor((_, _, _) -> {}));
        String name = Path.of(disk.snapshots().getFirst()).getFileName().toString();
        // The owner of the mount point hides the folder, and lays out what a careless agent would
        // delete.
        disk.sh("chown 4711 .; mkdir victim; btrfs -q subvolume create victim/"
                + name
                + ";"
                + "btrfs -q subvolume snapshot vol .holdfast-snapshots/kept;"
                + AS_USER
                + "sh -c 'mv .holdfast-snapshots hidden; ln -s victim .holdfast-snapshots'");
        fixture.service.close();
        fixture.agentHost.close();
        fixture.startAgent();
        assertThat(disk.snapshots()).containsExactly("hidden/kept");
        assertThat(top.resolve("victim").resolve(name)).exists();
    }

    @Test
    void noSnapshotIsPutWhereAUserCouldReachIt() throws Exception {
        disk.sh("chown 4711 .; mkdir -m 700 closed");
        for (String trap : new String[] {"ln -s closed", "mkdir -m 700"}) {
            disk.sh("rm -df .holdfast-snapshots; " + AS_USER + trap + " .holdfast-snapshots");
            assertThat(run(order(":snap", top.resolve("vol"))).outcome.getMessage())
                    .contains(".holdfast-snapshots is not a folder that root alone can reach");
        }
        disk.sh("echo 1 >.holdfast-snapshots/his");
        assertThat(restored(whole(order("", top))).resolve(".holdfast-snapshots/his"))
                .exists();
    }

    @Test
    void anAgentSaysWhatItLacks() throws Exception {
        Method.FromSnapshot backup = abandoned();
        assertThatThrownBy(() -> Unprivileged.without(1 << Unprivileged.CAP_SYS_ADMIN, () -> {
                    backup.take(new JobMonitor((_, _, _) -> {}));
                    return null;
                }))
                .hasMessageContainingAll("CAP_SYS_ADMIN", "as root");
        disk.sh("mount -o remount,bind,ro .");
        assertThat(run(order(":snap", top.resolve("vol"))).outcome.getMessage())
                .contains("read-only", "ReadWritePaths");
    }

    private JobOrder.Builder unasked(Path source) {
        JobOrder.Builder order = order("", source);
        order.getBackupBuilder().setSnapshotIfPossible(true);
        return order;
    }

    @Test
    void byDefaultARunningDatabasesFolderIsReadFromASnapshot() throws Exception {
        disk.sh("cd vol/db; echo 15 >PG_VERSION; echo 1 >postmaster.pid");
        assertThat(run(order("", top.resolve("vol"))).outcome.getState())
                .isEqualTo(Outcome.State.COMPLETED_WITH_WARNINGS);
        Run backup = whole(unasked(top.resolve("vol")));
        assertThat(backup.log.toString()).contains("is read from 1 snapshot");
        assertThat(restored(backup).resolve("db/deep/b")).hasContent("1");
        assertThat(disk.snapshots()).isEmpty();
    }

    @Test
    void byDefaultWhatGetsNoSnapshotIsReadLive() throws Exception {
        Path plain = Files.createDirectory(dir.resolve("plain"));
        Files.writeString(plain.resolve("a"), "2");
        assertThat(restored(whole(unasked(plain))).resolve("a")).hasContent("2");

        disk.sh("echo 3 >other; mount --bind other vol/db/a");
        try {
            assertThat(restored(whole(unasked(top.resolve("vol")))).resolve("db/a"))
                    .hasContent("3");
        } finally {
            disk.sh("umount vol/db/a");
        }

        disk.sh("rm -df .holdfast-snapshots; mkdir -m 777 .holdfast-snapshots");
        Run backup = whole(unasked(top.resolve("vol")));
        assertThat(backup.log.toString()).contains("is read without a snapshot");
        assertThat(restored(backup).resolve("db/a")).hasContent("1");
    }
}
