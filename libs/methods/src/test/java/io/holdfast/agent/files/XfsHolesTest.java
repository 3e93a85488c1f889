package io.holdfast.agent.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** On a real XFS, which sets room aside behind each write that makes a file longer. */
@Tag("slow")
class XfsHolesTest {
    @TempDir
    Path dir;

    private int sh(String script) throws Exception {
        return new ProcessBuilder("sh", "-ec", "PATH=$PATH:/usr/sbin:/sbin; " + script)
                .directory(dir.toFile())
                .start()
                .waitFor();
    }

    @Test
    void theHolesOfARestoredFileTakeNoRoom() throws Exception {
        Path source = Files.createDirectory(dir.resolve("source"));
        try (RandomAccessFile file = new RandomAccessFile(source.resolve("comb").toFile(), "rw")) {
            for (long tooth = 0; tooth < 1000; tooth++) {
                file.seek(tooth << 18);
                file.write(1);
            }
        }
        TestJobs jobs = new TestJobs(Files.createDirectory(dir.resolve("cache")));
        BackupJob.Result backup = jobs.backup(source, false, BackupJob.Hook.NONE);
        assumeTrue(
                sh("mkdir xfs; truncate -s 1G image; mkfs.xfs -q image; mount -o loop image xfs") == 0,
                "needs root, loop devices and XFS");
        try {
            Path disk = dir.resolve("xfs");
            long before = RestoreSpaceBudget.of(disk).bytes();
            assertThat(jobs.restore(backup.pieceHeader(), disk.resolve("out"), false)
                            .errors())
                    .isZero();
            assertThat(before - RestoreSpaceBudget.of(disk).bytes()).isBetween(4_000_000L, 8_000_000L);
            assertThat(Files.mismatch(source.resolve("comb"), disk.resolve("out/comb")))
                    .isNegative();
        } finally {
            assertThat(sh("umount --lazy xfs")).isZero();
        }
    }
}
