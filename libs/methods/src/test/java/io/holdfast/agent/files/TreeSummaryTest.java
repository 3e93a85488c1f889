package io.holdfast.agent.files;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.agent.proto.v1.ChangeCounts;
import io.holdfast.agent.service.TestTree;
import io.holdfast.agent.tree.ChangeCounter;
import io.holdfast.chunk.ChunkId;
import io.holdfast.standard.Chunking;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The counts from the agent's summaries are those of a comparison of the stored manifests. */
@Tag("slow")
class TreeSummaryTest {
    private static final Chunking SMALL_CHUNKS = new Chunking(2048, 4096, 16384, 2);
    private static final int[] SIZES = {0, 7, 7, 300, 1024, 1500, 9000, 60_000};

    private static final BackupJob.Hook SLICING = new BackupJob.Hook() {
        @Override
        public void beforeRead(Path path) {}

        @Override
        public int sliceThreshold() {
            return 16;
        }
    };

    @TempDir
    Path temp;

    private Path source;
    private TestJobs jobs;

    @BeforeEach
    void setUp() throws IOException {
        source = Files.createDirectory(temp.resolve("source"));
        jobs = new TestJobs(Files.createDirectory(temp.resolve("cache")));
        jobs.chunking = SMALL_CHUNKS;
    }

    private ChunkId backup(boolean incremental) throws Exception {
        jobs.piece = UUID.randomUUID();
        jobs.monitor = new JobMonitor((_, _, _) -> {});
        jobs.monitor.encryptedPaths().enable();
        return jobs.backupWith(jobs.monitor, source, incremental, SLICING).pieceHeader();
    }

    @Test
    void aFullDiskCostsOnlyTheSummary() throws Exception {
        for (int i = 0; i < 300; i++) {
            Files.createFile(source.resolve("long name ".repeat(24) + i));
        }
        ChunkId first = backup(false);
        Path summary = below(jobs.cache).stream()
                .filter(file -> file.toString().endsWith(".summary"))
                .findFirst()
                .orElseThrow();
        Files.createSymbolicLink(Path.of(summary + ".new"), Path.of("/dev/full"));
        backup(true);
        assertThat(jobs.monitor.changesSince(first)).isEmpty();
    }

    private ChangeCounts fromManifests(ChunkId before, ChunkId after) throws IOException {
        try (PieceReader older = PieceReader.open(jobs.storage, h -> h.open(jobs.keys), before);
                PieceReader newer = PieceReader.open(jobs.storage, h -> h.open(jobs.keys), after)) {
            return ChangeCounter.count(older, newer, jobs.monitor.encryptedPaths()::contains, () -> false);
        }
    }

    private static List<Path> below(Path folder) throws IOException {
        try (Stream<Path> all = Files.walk(folder)) {
            return all.sorted(Comparator.reverseOrder()).toList();
        }
    }

    private static void remove(Path path) throws IOException {
        if (Files.exists(path, LinkOption.NOFOLLOW_LINKS)) {
            for (Path each : below(path)) {
                Files.delete(each);
            }
        }
    }

    /** Names are drawn from a few, so that one kind of entry often replaces another. */
    private void edit(Random random) throws IOException {
        List<Path> all = below(source);
        List<Path> folders = all.stream()
                .filter(p -> Files.isDirectory(p, LinkOption.NOFOLLOW_LINKS))
                .toList();
        Path folder = folders.get(folders.size() - 1 - random.nextInt(random.nextInt(folders.size()) + 1));
        Path target = folder.resolve("n" + random.nextInt(60));
        Path other = all.get(random.nextInt(all.size()));
        if (other.startsWith(target)) {
            return;
        }
        boolean isFile = Files.isRegularFile(other, LinkOption.NOFOLLOW_LINKS);
        int size = SIZES[random.nextInt(SIZES.length)];
        remove(target);
        switch (random.nextInt(12)) {
            case 0 -> Files.createDirectory(target);
            case 1 -> Files.createSymbolicLink(target, Path.of("to" + random.nextInt(3)));
            case 2, 3 -> {
                if (!target.startsWith(other)) {
                    Files.move(other, target);
                }
            }
            case 4 -> {
                if (isFile) {
                    Files.createLink(target, other);
                }
            }
            case 5 -> {
                if (isFile) {
                    Files.setLastModifiedTime(other, FileTime.fromMillis(random.nextInt(9999)));
                }
            }
            case 6, 7 -> Files.write(isFile ? other : target, TestTree.random(random.nextInt(), size));
            default ->
                Files.write(
                        target,
                        Arrays.copyOf(("text " + random.nextInt(9)).repeat(size).getBytes(UTF_8), size));
        }
    }

    @Test
    void randomEditsAreCountedAsTheManifestsCountThemWithoutAnyRead() throws Exception {
        Random random = new Random(1);
        long[] totals = new long[5];
        ChunkId before = backup(false);
        for (int night = 0; night < 60; night++) {
            for (int n = random.nextInt(40); n > 0; n--) {
                edit(random);
            }
            // By the real clock, the files are too new for the file cache.
            jobs.clock = random.nextInt(4) == 0 ? InstantSource.system() : TestJobs.AHEAD;
            jobs.storage.beforeRead = () -> {
                throw new AssertionError("a read");
            };
            ChunkId after = backup(random.nextInt(5) > 0);
            jobs.storage.beforeRead = () -> {};
            ChangeCounts expected = fromManifests(before, after);
            assertThat(jobs.monitor.changesSince(before)).as("night " + night).contains(expected);
            long[] counts = {
                expected.getAdded(),
                expected.getChanged(),
                expected.getRenamed(),
                expected.getDeleted(),
                expected.getEncrypted()
            };
            Arrays.setAll(totals, i -> totals[i] + counts[i]);
            before = after;
        }
        assertThat(Arrays.stream(totals)).allMatch(total -> total > 20);
    }

    @Test
    void aDamagedSummaryGivesNoWrongCountsAndIsReplaced() throws Exception {
        Random random = new Random(2);
        for (int n = 0; n < 60; n++) {
            edit(random);
        }
        ChunkId before = backup(false);
        Path summary = below(jobs.cache).stream()
                .filter(p -> p.toString().endsWith(".summary"))
                .findAny()
                .orElseThrow();
        int unused = 0;
        for (int night = 0; night < 40; night++) {
            byte[] bytes = Files.readAllBytes(summary);
            int from = random.nextInt(bytes.length);
            switch (night % 3) {
                case 0 -> bytes[from] ^= 1;
                case 1 -> Arrays.fill(bytes, from / 2, from, (byte) 0);
                default -> bytes = Arrays.copyOf(bytes, from);
            }
            Files.write(summary, bytes);
            for (int n = 0; n < 9; n++) {
                edit(random);
            }
            ChunkId after = backup(true);
            Optional<ChangeCounts> counted = jobs.monitor.changesSince(before);
            assertThat(counted).isIn(Optional.empty(), Optional.of(fromManifests(before, after)));
            unused += counted.isEmpty() ? 1 : 0;
            before = after;
        }
        assertThat(unused).isGreaterThan(20);
        var _ = backup(true);
        assertThat(jobs.monitor.changesSince(before)).contains(ChangeCounts.getDefaultInstance());
    }

    @Test
    void anotherChunkingOrAnotherPredecessorLeavesTheCountingToTheManifests() throws Exception {
        Files.write(source.resolve("large"), TestTree.random(1, 60_000));
        ChunkId first = backup(false);
        ChunkId second = backup(true);
        ChunkId third = backup(true);
        assertThat(jobs.monitor.changesSince(second)).isPresent();
        assertThat(jobs.monitor.changesSince(first)).isEmpty();
        jobs.chunking = Chunking.DEFAULT;
        var _ = backup(true);
        assertThat(jobs.monitor.changesSince(third)).isEmpty();
    }
}
