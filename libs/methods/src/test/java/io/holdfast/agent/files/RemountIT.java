package io.holdfast.agent.files;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A file system that comes back with another device number. Needs root and loop devices. */
class RemountIT {
    @TempDir
    Path dir;

    private String sh(String script) throws Exception {
        Process shell = new ProcessBuilder("sh", "-ec", script)
                .directory(dir.toFile())
                .redirectErrorStream(true)
                .start();
        String output = new String(shell.getInputStream().readAllBytes(), UTF_8);
        assertThat(shell.waitFor()).as(output).isZero();
        return output;
    }

    @Test
    void remountedFilesAreNotReadAgain() throws Exception {
        assumeTrue(Posix.isRoot(), "needs root");
        TestJobs jobs = new TestJobs(Files.createDirectory(dir.resolve("cache")));
        sh("mkdir tree source; seq 999 >tree/file; mkfs.ext4 -q -d tree a 4M; cp a b");
        try {
            String first = sh("mount -o loop a source; stat -c %d source");
            jobs.backup(dir.resolve("source"), true, BackupJob.Hook.NONE);
            assertThat(sh("mount -o loop b source; stat -c %d source")).isNotEqualTo(first);
            assertThat(jobs.backup(dir.resolve("source"), true, BackupJob.Hook.NONE)
                            .unchanged())
                    .isEqualTo(1);
        } finally {
            sh("while mountpoint -q source; do umount source; done");
        }
    }
}
