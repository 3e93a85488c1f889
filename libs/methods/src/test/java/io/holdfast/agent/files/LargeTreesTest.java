package io.holdfast.agent.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Lists;
import io.holdfast.agent.piece.ScratchFile;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ManifestWriter;
import io.holdfast.common.PathBytes;
import io.holdfast.common.TempFileFolder;
import io.holdfast.standard.Overwrite;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What keeps memory and round trips from growing with a tree; its bounds are made small here. */
@Tag("slow")
@Tag("gate")
class LargeTreesTest {
    private static final int FILES = 600;

    @TempDir
    Path dir;

    private TestJobs jobs;
    private Path source;
    private final List<Path> read = new CopyOnWriteArrayList<>();

    /** Memory to sort a tenth of the names. */
    private final BackupJob.Hook small = new BackupJob.Hook() {
        @Override
        public void beforeRead(Path path) {
            read.add(path);
        }

        @Override
        public int sortMemoryBytes() {
            return FILES / 10 * ExternalSorter.OBJECT_BYTES;
        }

        @Override
        public int sliceThreshold() {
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
        int many = TreeRemoval.BATCH_SIZE + 7;
        for (int i = 0; i < many; i++) {
            Files.createFile(inner.resolve("f" + i));
        }
        byte[] path = PathBytes.of(inner);
        int folder = Posix.openat(Posix.AT_FDCWD, path, Posix.O_DIRECTORY, 0);
        try {
            assertThat(Posix.countEntries(folder, path)).isEqualTo(many);
            assertThat(Posix.listMatching(folder, path, 5, _ -> true)).hasSize(5);
            assertThat(Posix.listMatching(folder, path, 50, name -> name.length == 2))
                    .hasSize(10);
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
                all.put(top.relativize(path), Files.isDirectory(path) ? "/" : Files.readString(path));
            }
        }
        return all;
    }

    @Test
    void aFolderWithMoreEntriesThanMemoryIsKeptWhole() throws Exception {
        fillOneFolder();
        BackupJob.Hook forAThird = new BackupJob.Hook() {
            @Override
            public void beforeRead(Path path) {}

            @Override
            public long spareBytes(long enough) {
                return 70_000;
            }

            @Override
            public long measureStepBytes() {
                return 5_000;
            }

            @Override
            public int sliceThreshold() {
                return 128;
            }
        };
        BackupJob.Result backup = jobs.backup(source, true, forAThird);
        assertThat(jobs.log).isEmpty();
        assertThat(backup.files()).isEqualTo(FILES);
        assertThat(restored(backup.pieceHeader())).isEqualTo(contents(source));
    }

    @Test
    void aRestoreItsPreviewItsCheckAndAListingMakeNoCallForEachFolder() throws Exception {
        for (int i = 0; i < 729; i++) {
            String path = String.join("/", Integer.toString(729 + i, 3).split(""));
            Files.writeString(Files.createDirectories(source.resolve(path)).resolve("f"), "" + i);
        }
        ChunkId piece = jobs.backup(source, true, BackupJob.Hook.NONE).pieceHeader();
        Path target = dir.resolve("target");
        AtomicInteger calls = new AtomicInteger();
        jobs.storage.beforeRead = calls::incrementAndGet;

        assertThat(jobs.preview(piece, target, Overwrite.REFUSE).errors()).isZero();
        assertThat(calls.getAndSet(0)).as("preview").isLessThan(30);

        assertThat(jobs.restore(piece, target, false).files()).isEqualTo(729);
        assertThat(calls.getAndSet(0)).as("restore").isLessThan(100);

        List<Object> found = new ArrayList<>();
        new RestoreVerifier(jobs.keys, jobs.storage, jobs.monitor, found::add).run(piece, target);
        assertThat(found).isEmpty();
        assertThat(calls.getAndSet(0)).as("check").isLessThan(30);

        new PieceListingJob(header -> header.open(jobs.keys), jobs.storage, found::add).run(piece, "", true);
        assertThat(found).hasSize(729 + 1093);
        assertThat(calls.get()).as("listing").isLessThan(30);
    }

    @Test
    void theWritersOfManyWorkersLeaveReadStreamsForTheWalk() {
        assertThat(RestoreWriteQueue.writerCount(2, 1)).isEqualTo(2);
        assertThat(RestoreWriteQueue.writerCount(2, 3)).isEqualTo(3);
        assertThat(2 * (RestoreWriteQueue.writerCount(16, 1) + 1))
                .as("two jobs")
                .isBetween(10, 16);
        assertThat(3 * (RestoreWriteQueue.writerCount(16, 3) + 1))
                .as("a long link")
                .isBetween(12, 16);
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
        assertThat(restored(jobs.backup(source, true, small).pieceHeader())).containsOnlyKeys(Path.of(""));
    }

    /** A second pass would read again all that the first one has read. */
    @Test
    void anInterruptedHugeFolderIsResumedInOnePass() throws Exception {
        fillOneFolder();
        jobs.storage.beforePut = () -> {
            if (jobs.storage.puts >= 20) {
                jobs.monitor.cancel();
            }
        };
        assertThatThrownBy(() -> jobs.backup(source, true, small)).isInstanceOf(CancellationException.class);
        jobs.storage.beforePut = () -> {};
        jobs.storage.commits = 0;
        BackupJob.Result resumed = jobs.backup(source, true, small);
        assertThat(jobs.storage.commits).isOne();
        assertThat(resumed.unchanged()).isPositive();
        assertThat(restored(resumed.pieceHeader())).isEqualTo(contents(source));
    }

    /** Other slices would give other nodes, which would not deduplicate against earlier backups. */
    @Test
    void namesSortedInFilesAreCutLikeNamesInMemory() {
        for (int seed = 0; seed < 18; seed++) {
            Random random = new Random(seed);
            int most = 8 << random.nextInt(6);
            TreeSet<byte[]> inMemory = new TreeSet<>(Arrays::compareUnsigned);
            try (ExternalSorter sorter = new ExternalSorter(dir, 1 << 8 + random.nextInt(12));
                    ScratchFile file = new ScratchFile(new TempFileFolder(dir))) {
                for (int i = 0; i < 3 << Math.min(seed, 13); i++) {
                    byte[] name = new byte[1 + random.nextInt(random.nextBoolean() ? 2 : 255)];
                    random.nextBytes(name);
                    inMemory.add(name);
                    sorter.add(name);
                }
                assertThat(LargeFolderSlicer.split(sorter.sorted(), most, file))
                        .map(slice -> text(Lists.newArrayList(slice.names())))
                        .as("seed %d", seed)
                        .isEqualTo(slicesOfRelease02(List.copyOf(inMemory), most));
            }
        }
    }

    private static List<List<String>> slicesOfRelease02(List<byte[]> names, int most) {
        List<List<String>> slices = new ArrayList<>();
        int from = 0;
        for (int i = 1; i <= names.size(); i++) {
            if (i == names.size()
                    || i - from == most
                    || ((ManifestWriter.hash(names.get(i)) >>> 32) & (most / 8 - 1)) == 0) {
                slices.add(text(names.subList(from, i)));
                from = i;
            }
        }
        return slices;
    }

    private static List<String> text(List<byte[]> names) {
        return names.stream()
                .map(name -> new String(name, StandardCharsets.ISO_8859_1))
                .toList();
    }

    @Test
    void namesThatAllEndASliceMakeABoundedNumberOfThem() {
        try (ScratchFile file = new ScratchFile(new TempFileFolder(dir))) {
            var names = IntStream.range(0, LargeFolderSlicer.MAX_SHORT_SLICES + 800)
                    .mapToObj(i -> RestoreFolderManager.utf8("" + (1_000_000 + i)));
            assertThat(LargeFolderSlicer.split(names.iterator(), 8, file))
                    .hasSize(LargeFolderSlicer.MAX_SHORT_SLICES + 100);
        }
    }

    @Test
    void aFolderAboveTheLimitIsRefusedBeforeAFileOfItIsRead() throws Exception {
        Path huge = Files.createDirectory(source.resolve("huge"));
        for (int i = 0; i < 6; i++) {
            Files.writeString(huge.resolve("f" + i), "content");
        }
        Path other = Files.writeString(source.resolve("other"), "content");
        BackupJob.Hook five = new BackupJob.Hook() {
            @Override
            public void beforeRead(Path path) {
                read.add(path);
            }

            @Override
            public int maxNames() {
                return 5;
            }
        };
        assertThat(jobs.backup(source, true, five).leftOut()).isOne();
        assertThat(jobs.log).singleElement().asString().contains("huge: ", "more than 5 names");
        assertThat(read).containsExactly(other);

        Files.delete(huge.resolve("f0"));
        assertThat(jobs.backup(source, true, five).files()).isEqualTo(6);
    }

    @Test
    void moreSubfoldersThanAreMadeAtOnceAreAllFilled() throws Exception {
        int folders = RestoreJob.SUBFOLDER_BATCH_KB + 100;
        for (int i = 0; i < folders; i++) {
            Path folder = Files.createDirectory(source.resolve("d" + i));
            if (i % 10 == 0) {
                Files.writeString(folder.resolve("f"), "content " + i);
            }
        }
        BackupJob.Result backup = jobs.backup(source, true, BackupJob.Hook.NONE);
        assertThat(jobs.preview(backup.pieceHeader(), dir.resolve("no"), Overwrite.REFUSE)
                        .created())
                .isEqualTo(backup.files());
        assertThat(restored(backup.pieceHeader())).isEqualTo(contents(source));
    }

    /** Else one name could end a slice and begin the next, and nobody could read the folder beyond it. */
    @Test
    void aNameThatIsListedTwiceCountsOnce() {
        List<byte[]> listed = Stream.of("b", "\u00e4", "a", "b", "a", "b")
                .map(RestoreFolderManager::utf8)
                .toList();
        for (int memory : new int[] {1, 60, 1000}) {
            try (ExternalSorter sorter = new ExternalSorter(dir, memory)) {
                listed.forEach(sorter::add);
                assertThat(sorter.sorted())
                        .toIterable()
                        .map(name -> new String(name, StandardCharsets.UTF_8))
                        .containsExactly("a", "b", "\u00e4");
            }
        }
    }

    @Test
    void aRestoreAsksOnceForEachLevelOfFolders() throws Exception {
        for (int i = 0; i < 100; i++) {
            Files.createDirectories(source.resolve("a" + i % 10 + "/b" + i + "/c" + i + "/empty" + i));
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
