package io.holdfast.agent.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chunk.ChunkId;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What keeps memory and round trips from growing with a tree; its bounds are made small here. */
class LargeTreesTest {
    private static final int FILES = 600;

    @TempDir Path dir;
    private TestJobs jobs;
    private Path source;
    private final List<Path> read = new CopyOnWriteArrayList<>();

    /** Memory for the entries of a third of the files. */
    private final BackupJob.Hook small =
            new BackupJob.Hook() {
                @Override
                public void beforeRead(Path path) {
                    read.add(path);
                }

                @Override
                public long entryBytes() {
                    return FILES / 3 * 500;
                }

                @Override
                public int folderNames() {
                    return 16;
                }
            };

    @BeforeEach
    void begin() throws IOException {
        jobs = new TestJobs(Files.createDirectory(dir.resolve("cache")));
        source = Files.createDirectory(dir.resolve("source"));
    }

    private void fillOneFolder() throws IOException {
        for (int i = 0; i < FILES; i++) {
            Path file = source.resolve(i % 50 == 0 ? "f" + i + "/inner" : "f" + i);
            Files.createDirectories(file.getParent());
            Files.writeString(file, "content " + i);
        }
    }

    @Test
    void aFolderIsCountedAndRemovedWithoutAllItsNamesInMemory() throws Exception {
        Path inner = Files.createDirectory(source.resolve("inner"));
        int many = TreeRemoval.NAMES_AT_ONCE + 7;
        for (int i = 0; i < many; i++) {
            Files.createFile(inner.resolve("f" + i));
        }
        byte[] path = PathBytes.of(inner);
        int folder = Posix.openat(Posix.AT_FDCWD, path, Posix.O_DIRECTORY, 0);
        try {
            assertThat(Posix.count(folder, path)).isEqualTo(many);
            assertThat(Posix.some(folder, path, 5, _ -> true)).hasSize(5);
            assertThat(Posix.some(folder, path, 50, name -> name.length == 2)).hasSize(10);
        } finally {
            Posix.close(folder);
        }
        TreeRemoval.remove(source);
        assertThat(source).doesNotExist();
    }

    private Map<Path, String> restored(ChunkId piece) throws Exception {
        Path target = Files.createTempDirectory(dir, "target");
        assertThat(jobs.restore(piece, target, false).errors()).isZero();
        return contents(target);
    }

    private static Map<Path, String> contents(Path top) throws IOException {
        Map<Path, String> all = new TreeMap<>();
        try (var paths = Files.walk(top)) {
            for (Path path : paths.toList()) {
                all.put(
                        top.relativize(path),
                        Files.isDirectory(path) ? "/" : Files.readString(path));
            }
        }
        return all;
    }

    @Test
    void aFolderWithMoreEntriesThanMemoryIsKeptWhole() throws Exception {
        fillOneFolder();
        BackupJob.Result backup = jobs.backup(source, true, small);
        assertThat(jobs.log).isEmpty();
        assertThat(backup.files()).isEqualTo(FILES);
        assertThat(restored(backup.pieceHeader())).isEqualTo(contents(source));
    }

    @Test
    void aChangeInAHugeFolderCostsNoMoreThanItsSlices() throws Exception {
        fillOneFolder();
        ChunkId first = jobs.backup(source, true, small).root();
        read.clear();
        assertThat(jobs.backup(source, true, small).root()).isEqualTo(first);
        assertThat(read).isEmpty();

        Files.delete(source.resolve("f301"));
        Files.writeString(source.resolve("a new first one"), "new");
        BackupJob.Result changed = jobs.backup(source, true, small);
        assertThat(read).contains(source.resolve("a new first one")).hasSizeLessThan(3 * 16);
        assertThat(restored(changed.pieceHeader())).isEqualTo(contents(source));
    }

    @Test
    void slicesOfWhichAllIsLeftOutLeaveNoTrace() throws Exception {
        fillOneFolder();
        jobs.rules = FileScanner.Rules.of(List.of("f*", "!f77"));
        assertThat(restored(jobs.backup(source, true, small).pieceHeader()))
                .containsOnlyKeys(Path.of(""), Path.of("f77"));
        jobs.rules = FileScanner.Rules.of(List.of("f*"));
        assertThat(restored(jobs.backup(source, true, small).pieceHeader()))
                .containsOnlyKeys(Path.of(""));
    }

    /** Else one name could end a slice and begin the next, and nobody could read the folder beyond it. */
    @Test
    void aNameThatIsListedTwiceCountsOnce() {
        List<byte[]> listed =
                Stream.of("b", "\u00e4", "a", "b", "a", "b")
                        .map(RestoreFolderManager::utf8)
                        .toList();
        assertThat(FileScanner.sorted(new ArrayList<>(listed)))
                .map(name -> new String(name, StandardCharsets.UTF_8))
                .containsExactly("a", "b", "\u00e4");
    }

    @Test
    void aRestoreAsksOnceForEachLevelOfFolders() throws Exception {
        for (int i = 0; i < 100; i++) {
            Files.createDirectories(
                    source.resolve("a" + i % 10 + "/b" + i + "/c" + i + "/empty" + i));
        }
        ChunkId piece = jobs.backup(source, true, BackupJob.Hook.NONE).pieceHeader();
        AtomicInteger reads = new AtomicInteger();
        jobs.storage.beforeRead = reads::incrementAndGet;
        assertThat(restored(piece)).isEqualTo(contents(source));
        assertThat(reads).hasValueLessThan(10);
    }

    @Test
    void anAttributeThatAKnownFileGetsIsSeen() throws Exception {
        Path file = Files.writeString(source.resolve("file"), "the same");
        jobs.backup(source, true, small);
        Thread.sleep(20); // time stamps move in ticks, and this clock trusts the newest
        Files.setAttribute(file, "user:colour", new byte[] {7});
        jobs.backup(source, true, small);
        BackupJob.Result unchanged = jobs.backup(source, true, small);
        assertThat(unchanged.unchanged()).isOne();
        jobs.restore(unchanged.pieceHeader(), dir.resolve("target"), false);
        assertThat(Files.getAttribute(dir.resolve("target/file"), "user:colour"))
                .isEqualTo(new byte[] {7});
    }
}
