package io.holdfast.agent.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.agent.piece.ChunkList;
import io.holdfast.agent.piece.KnownChunk;
import io.holdfast.agent.piece.PieceWriter;
import io.holdfast.agent.piece.ScratchFile;
import io.holdfast.agent.service.TestTree;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.Reference;
import io.holdfast.common.TempFileFolder;
import io.holdfast.standard.Chunking;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Files of many chunks, which are made tiny here. */
@Tag("slow")
@Tag("gate")
class LargeFilesTest {
    @TempDir
    Path dir;

    private TestJobs jobs;
    private Path source;
    private Path image;
    private final List<Path> read = new CopyOnWriteArrayList<>();

    /** The heap that is spare would hold the references of a thousand chunks. */
    private final BackupJob.Hook tight = new BackupJob.Hook() {
        @Override
        public void beforeRead(Path path) {
            read.add(path);
        }

        @Override
        public long measureStepBytes() {
            return 100;
        }

        @Override
        public long spareBytes(long enough) {
            return 200_000;
        }
    };

    @BeforeEach
    void begin() throws IOException {
        jobs = new TestJobs(Files.createDirectory(dir.resolve("cache")));
        jobs.chunking = new Chunking(64, 128, 256, 2);
        source = dir.resolve("source");
        image = Files.createDirectories(source.resolve("vm")).resolve("image");
        Files.write(image, TestTree.random(1, 3 << 20));
    }

    private BackupJob.Result backup() throws Exception {
        read.clear();
        jobs.storage.offered = 0;
        return jobs.backup(source, true, tight);
    }

    private void assertRestores(BackupJob.Result backup) throws Exception {
        Path target = Files.createTempDirectory(dir, "target");
        assertThat(jobs.restore(backup.pieceHeader(), target, false).errors()).isZero();
        assertThat(Files.mismatch(target.resolve("vm/image"), image)).isEqualTo(-1);
    }

    @Test
    void aFolderHoldsMoreChunksThanMemory() throws Exception {
        for (int i = 0; i < 100; i++) {
            Files.write(image.resolveSibling("medium" + i), TestTree.random(i + 2, 8_000));
        }
        BackupJob.Result first = backup();
        assertThat(jobs.log).isEmpty();
        assertThat(first.files()).isEqualTo(101);
        assertRestores(first);

        assertThat(backup().root()).isEqualTo(first.root());
        assertThat(read).isEmpty();
        assertThat(jobs.storage.offered).isLessThan(3);
    }

    @Test
    void ofAChangedFileOnlyWhatIsNewIsSealed() throws Exception {
        backup();
        byte[] was = Files.readAllBytes(image);
        Files.write(
                image,
                ByteBuffer.allocate(was.length + 1000)
                        .put(was, 1 << 20, 2 << 20)
                        .put(TestTree.random(2, 1000))
                        .put(was, 0, 1 << 20)
                        .array());
        BackupJob.Result changed = backup();
        assertThat(jobs.storage.offered).as("of 20,000").isLessThan(100);
        assertRestores(changed);
    }

    @Test
    void aDeletedCacheFolderIsMadeAgain() throws Exception {
        Files.delete(jobs.cache);
        assertRestores(backup());
    }

    @Test
    void aDamagedListInTheCacheIsNotUsed() throws Exception {
        ChunkId root = backup().root();
        try (var files = Files.list(jobs.cache)) {
            Path cache = files.filter(file -> file.toString().endsWith(".files"))
                    .findAny()
                    .orElseThrow();
            byte[] bytes = Files.readAllBytes(cache);
            bytes[bytes.length / 2] ^= 1;
            Files.write(cache, bytes);
        }
        assertThat(backup().root()).isEqualTo(root);
        assertThat(read).containsExactly(image);
    }

    @Test
    void anInterruptedFileIsNotSentAgain() throws Exception {
        jobs.storage.beforePut = () -> {
            if (jobs.storage.puts >= 15_000) {
                jobs.monitor.cancel();
            }
        };
        assertThatThrownBy(this::backup).isInstanceOf(CancellationException.class);
        jobs.storage.beforePut = () -> {};
        int before = jobs.storage.puts;
        BackupJob.Result resumed = backup();
        assertThat(jobs.storage.puts - before).isLessThan(jobs.storage.offered - 14_900);
        assertRestores(resumed);
    }

    @Test
    void earlierChunksAreFoundSoonAfterAJump() {
        try (ScratchFile scratch = new ScratchFile(new TempFileFolder(dir))) {
            ChunkList list = new ChunkList(scratch);
            IntStream.range(0, 160_000).forEach(i -> list.add(chunk(i)));
            PieceWriter.Earlier earlier = EarlierChunks.of(
                    FileCache.CachedFile.ofNodes(list),
                    Set.of(chunk(7).reference().id()));
            assertThat(missed(earlier, 0, 50_000)).as("the storage lacks it").containsExactly(7);
            assertThat(missed(earlier, 100_007, 160_000)).containsExactly(100_007, 100_008, 100_009);
            assertThat(missed(earlier, 50_009, 100_007)).containsExactly(50_009);
            assertThat(missed(earlier, 160_000, 160_005)).hasSize(5);
        }
    }

    private static List<Integer> missed(PieceWriter.Earlier earlier, int from, int to) {
        return IntStream.range(from, to)
                .filter(i -> !chunk(i).reference().equals(earlier.find(chunk(i).fingerprint())))
                .boxed()
                .toList();
    }

    private static KnownChunk chunk(int number) {
        byte[] bytes = ByteBuffer.allocate(32).putInt(number).array();
        return new KnownChunk(
                Reference.of(ChunkId.of(bytes), bytes), ByteBuffer.allocate(16).putInt(0, number));
    }
}
