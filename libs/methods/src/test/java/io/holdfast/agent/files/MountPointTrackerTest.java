package io.holdfast.agent.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MountPointTrackerTest {
    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    @Test
    void aFolderThatHadADiskAndHasNoneIsMissed() {
        MountPointTracker mounts =
                new MountPointTracker(bytes("/srv"), List.of("/srv/db", "/srv/log", "/srv", "/srv/new-disk"));
        assertThat(mounts.visit(bytes("db"), false, true)).isTrue();
        assertThat(mounts.visit(bytes("log"), true, false)).isFalse();
        assertThat(mounts.visit(bytes("new"), true, false)).isFalse();
        assertThat(mounts.visit(bytes("bare"), true, true))
                .as("nothing to miss")
                .isFalse();
        assertThat(mounts.visit(bytes("new-disk"), true, true))
                .as("what was on it?")
                .isTrue();
        assertThat(mounts.visit(bytes("plain"), false, false)).isFalse();
        assertThat(mounts.visit(new byte[0], false, false))
                .as("the source itself")
                .isTrue();
        assertThat(mounts.mountPoints()).containsExactly("/srv/log", "/srv/new");
        assertThat(mounts.missing()).containsExactly("/srv", "/srv/db", "/srv/new-disk");
    }

    @Test
    void theRootHasNoDoubleSlash() {
        MountPointTracker mounts = new MountPointTracker(bytes("/"), List.of());
        mounts.visit(bytes("home"), true, false);
        assertThat(mounts.mountPoints()).containsExactly("/home");
    }

    /** What it has written so far is no state of the source. */
    @Test
    void aBackupTellsOfARestoreThatIsNotDone(@TempDir Path temp) throws Exception {
        Path folder = Files.createDirectories(temp.resolve("source/a"));
        Files.writeString(folder.resolve("one"), "x");
        Files.writeString(
                folder.resolve(new String(
                        PartialFileCleanup.temporaryName(java.util.UUID.randomUUID(), 3), StandardCharsets.UTF_8)),
                "half");
        TestJobs jobs = new TestJobs(Files.createDirectories(temp.resolve("cache")));
        BackupJob.Result result = jobs.backup(temp.resolve("source"), true, BackupJob.Hook.NONE);
        assertThat(result.halfRestored()).containsExactly(folder.toString());
        assertThat(result.files()).isEqualTo(1);
    }

    @Test
    void aBackupReportsMountPoints(@TempDir Path temp) throws Exception {
        Path source = Files.createDirectories(temp.resolve("source"));
        Path disk = Files.createDirectories(source.resolve("a/disk"));
        Files.writeString(disk.resolve("left"), "x");
        TestJobs jobs = new TestJobs(Files.createDirectories(temp.resolve("cache")));
        jobs.mounted = List.of(disk.toString(), source + "/gone");
        BackupJob.Result result = jobs.backup(source, true, BackupJob.Hook.NONE);
        assertThat(result.unmounted()).containsExactly(disk.toString());
        assertThat(result.warnings()).isEqualTo(1);
        assertThat(jobs.log).anyMatch(line -> line.contains("a disk was mounted here"));
    }

    /** It has the device number of the folder that it is in. */
    @Test
    void aBindMountOfTheSameFileSystemIsMissed(@TempDir Path temp) throws Exception {
        Path source = temp.resolve("source");
        Path bound = Files.createDirectories(source.resolve("bound"));
        Path data = Files.createDirectories(temp.resolve("data"));
        Files.writeString(data.resolve("file"), "x");
        TestJobs jobs = new TestJobs(Files.createDirectories(temp.resolve("cache")));
        assumeTrue(succeeds("mount", "--bind", data.toString(), bound.toString()), "may mount");
        try {
            assertThat(jobs.backup(bound, true, BackupJob.Hook.NONE).mounted())
                    .as("the source itself")
                    .containsExactly(bound.toString());
            jobs.mounted = jobs.backup(source, true, BackupJob.Hook.NONE).mounted();
        } finally {
            assertThat(succeeds("umount", "--lazy", bound.toString())).isTrue();
        }
        assertThat(jobs.backup(source, true, BackupJob.Hook.NONE).unmounted()).containsExactly(bound.toString());
    }

    private static boolean succeeds(String... command) throws InterruptedException {
        try {
            return new ProcessBuilder(command).start().waitFor() == 0;
        } catch (IOException e) {
            return false;
        }
    }
}
