package io.holdfast.agent.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.service.TestTree;
import io.holdfast.agent.service.TreeDigest;
import io.holdfast.chunk.Timestamp;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tiny files share chunks, and nobody can tell but by the cost. */
class SmallFileBundlerTest {
    private static final int FILES = 120;

    @TempDir
    Path dir;

    Path source;
    TestJobs jobs;

    @BeforeEach
    void tree() throws Exception {
        source = Files.createDirectories(dir.resolve("source"));
        for (int i = 0; i < FILES; i++) {
            Files.write(source.resolve("f" + i), TestTree.random(i, 1 + i * 8));
        }
        jobs = new TestJobs(Files.createDirectories(dir.resolve("cache")));
    }

    @Test
    void tinyFilesTakeFewFrames() throws Exception {
        assertRestored(jobs.backup(source, false, BackupJob.Hook.NONE), "target");
        assertThat(jobs.storage.puts).isLessThan(FILES / 5);
    }

    @Test
    void aChangedFileHasItsBundleReadAndNoOther() throws Exception {
        jobs.backup(source, false, BackupJob.Hook.NONE);
        List<Path> read = new CopyOnWriteArrayList<>();
        jobs.backup(source, true, read::add);
        assertThat(read).isEmpty();

        Files.writeString(source.resolve("f50"), "changed");
        assertThat(jobs.backup(source, true, read::add).unchanged()).isEqualTo(FILES - 1);
        assertThat(read).contains(source.resolve("f50")).hasSizeLessThanOrEqualTo(SmallFileBundler.MAX_FILES);
    }

    /** So no piece holds the bytes of a file that is gone, and no file is looked for at another's offset. */
    @Test
    void whateverChangesAnIncrementalBackupIsWhatAFullOneWouldBe() throws Exception {
        Random random = new Random(1);
        TestJobs full = new TestJobs(Files.createDirectories(dir.resolve("other-cache")), jobs);
        BackupJob.Result last = jobs.backup(source, false, BackupJob.Hook.NONE);
        for (int round = 0; round < 12; round++) {
            for (int n = 0; n < 12; n++) {
                Path file = source.resolve("f" + random.nextInt(FILES + 10));
                int[] sizes = {-1, -1, -1, 0, 1, 8, SmallFileBundler.MAX_FILE_BYTES, SmallFileBundler.MAX_FILE_BYTES + 1
                };
                int size = sizes[random.nextInt(sizes.length)];
                if (size < 0) {
                    Files.deleteIfExists(file);
                } else {
                    Files.write(file, TestTree.random(random.nextInt(2), size));
                    Files.setLastModifiedTime(file, FileTime.fromMillis(round));
                }
            }
            last = jobs.backup(source, true, BackupJob.Hook.NONE);
            assertThat(last.root())
                    .as("round %d", round)
                    .isEqualTo(full.backup(source, false, BackupJob.Hook.NONE).root());
        }
        assertRestored(last, "target");
    }

    @Test
    void aFileThatGrowsOrEmptiesAfterItWasListedSpoilsNoNeighbour() throws Exception {
        BackupJob.Hook meddling = path -> {
            if (path.endsWith("f50")) {
                Files.write(path, TestTree.random(1, 1 << 20));
            } else if (path.endsWith("f51")) {
                Files.write(path, TestTree.random(2, 2 * SmallFileBundler.MAX_FILE_BYTES));
            } else if (path.endsWith("f52")) {
                Files.write(path, new byte[0]);
            }
        };
        assertRestored(jobs.backup(source, false, meddling), "first");
        assertRestored(jobs.backup(source, true, BackupJob.Hook.NONE), "second");
    }

    @Test
    void oneFileOfABundleIsRestoredAlone() throws Exception {
        BackupJob.Result piece = jobs.backup(source, false, BackupJob.Hook.NONE);
        Path target = dir.resolve("target");
        jobs.restore(piece.pieceHeader(), target, "", List.of("f51"));
        assertThat(target.toFile().list()).containsExactly("f51");
        assertThat(target.resolve("f51")).hasSameBinaryContentAs(source.resolve("f51"));
    }

    @Test
    void filesOfTwoOwnersShareNoChunk() {
        SmallFileBundler bundle = new SmallFileBundler();
        bundle.add(ownedBy(1));
        assertThat(bundle.endsBefore(ownedBy(1))).isFalse();
        assertThat(bundle.endsBefore(ownedBy(2))).isTrue();
    }

    private static FileToRead ownedBy(int uid) {
        Timestamp time = new Timestamp(0, 0);
        FileScanner.Stat stat = new FileScanner.Stat(Posix.S_IFREG, uid, 0, 5, time, time, 1, 1, 0, 1, 1, false);
        return new FileToRead(new FolderInProgress(null, TreePath.ROOT, stat, -1), new byte[] {'a'}, stat, null, null);
    }

    private void assertRestored(BackupJob.Result piece, String target) throws Exception {
        jobs.restore(piece.pieceHeader(), dir.resolve(target), false);
        assertThat(TreeDigest.of(dir.resolve(target))).isEqualTo(TreeDigest.of(source));
    }
}
