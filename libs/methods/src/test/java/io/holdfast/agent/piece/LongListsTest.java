package io.holdfast.agent.piece;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.agent.service.TestKeys;
import io.holdfast.agent.service.TestTree;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.chunk.FileAttributes;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.Timestamp;
import io.holdfast.common.TempFileFolder;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Chunking;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Lists of chunks that are not in the heap. Chunks are made tiny, so that a few megabytes have tens of thousands. */
class LongListsTest {
    private static final Chunking TINY = new Chunking(64, 128, 256, 2);
    private static final FileAttributes PLAIN =
            new FileAttributes(0600, 0, 0, "", "", new Timestamp(0, 0), 0, Collections.emptySortedMap());

    @TempDir
    Path dir;

    private final UUID client = UUID.randomUUID();
    private final ClientKeys keys = TestKeys.of(client);
    private final FakeStorage storage = new FakeStorage().begin(client);

    private PieceWriter.Committed write(Path scratch, PieceWriter.Source source) throws IOException {
        CatalogRecord record = new CatalogRecord(
                UUID.randomUUID(),
                client,
                "db1",
                "orders",
                "dump/full",
                "o",
                "127.0.0.1:1?READ?/x",
                1,
                2,
                0,
                "main",
                Map.of());
        return (PieceWriter.Committed) new PieceWriter(
                        new PieceWriter.Spec(UUID.randomUUID(), record, TINY)
                                .withScratchFolder(new TempFileFolder(scratch)),
                        keys,
                        storage,
                        new JobMonitor((_, _, _) -> {}),
                        PartPieces.Notes.NONE)
                .write(source);
    }

    private static PieceWriter.Contents file(long bytes, List<Reference> content) {
        return new PieceWriter.Contents(ManifestEntry.file(new byte[0], PLAIN, bytes, 0, content), bytes, 1);
    }

    private static long stream(PieceWriter.Lane lane, byte[] bytes, List<KnownChunk> chunks) throws IOException {
        return lane.stream(new ByteArrayInputStream(bytes), PieceWriter.Earlier.NONE, chunks);
    }

    /** A root's id is the hash of all bytes below it. */
    @Test
    void aListInAFileGivesTheManifestOfOneInMemory() throws Exception {
        for (int seed = 0; seed < 23; seed++) {
            byte[] dump = TestTree.random(seed, new Random(seed).nextInt(1 << seed));
            PieceWriter.Committed streamed = write(dir, new StreamSource(new ByteArrayInputStream(dump)));
            PieceWriter.Committed inMemory = write(dir, writer -> {
                List<KnownChunk> chunks = new ArrayList<>();
                return file(
                        stream(writer.newLane(), dump, chunks),
                        chunks.stream().map(KnownChunk::reference).toList());
            });
            assertThat(streamed.root()).as("seed %d", seed).isEqualTo(inMemory.root());
            assertThat(StreamSource.read(storage, header -> header.open(keys), streamed.header()))
                    .isEqualTo(dump);
        }
    }

    @Test
    void aScratchFileGivesBackAnyRange() {
        Random random = new Random(58);
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        try (ScratchFile file = new ScratchFile(new TempFileFolder(dir))) {
            for (int round = 0; round < 60; round++) {
                byte[] more = TestTree.random(round, 1 + random.nextInt(1 << random.nextInt(22)));
                file.append(more);
                all.writeBytes(more);
                int from = random.nextInt(all.size());
                byte[] read = new byte[random.nextInt(all.size() - from + 1)];
                file.read(from, read, read.length);
                assertThat(Arrays.copyOfRange(all.toByteArray(), from, from + read.length))
                        .isEqualTo(read);
            }
            assertThat(file.size()).isEqualTo(all.size()).isGreaterThan(2 << 20);
        }
    }

    @Test
    void aScratchFileIsPrivateAndHasNoNameThatAKillCouldLeave() throws Exception {
        try (ScratchFile file = new ScratchFile(new TempFileFolder(dir))) {
            file.append(new byte[1 << 20]);
            assertThat(openFiles()).isEmpty();
            file.append(new byte[1]);
            assertThat(dir).isEmptyDirectory();
            assertThat(openFiles()).hasSize(1);
            assertThat(Files.getPosixFilePermissions(openFiles().getFirst()))
                    .isEqualTo(PosixFilePermissions.fromString("rw-------"));
        }
        assertThat(openFiles()).isEmpty();
    }

    private List<Path> openFiles() throws IOException {
        List<Path> open = new ArrayList<>();
        try (var descriptors = Files.list(Path.of("/proc/self/fd"))) {
            for (Path descriptor : descriptors.toList()) {
                try {
                    if (dir.toRealPath()
                            .equals(Files.readSymbolicLink(descriptor).getParent())) {
                        open.add(descriptor);
                    }
                } catch (NoSuchFileException e) {
                    // Another thread has closed it.
                }
            }
        }
        return open;
    }

    @Test
    void onlyALongListNeedsTheScratchFolder() throws Exception {
        Path missing = dir.resolve("missing");
        write(missing, new StreamSource(new ByteArrayInputStream(TestTree.random(1, 100_000))));
        assertThatThrownBy(() -> write(missing, new StreamSource(new ByteArrayInputStream(new byte[4 << 20]))))
                .isInstanceOf(JobFailed.class)
                .hasMessageContaining("A temporary file in " + missing + " cannot be used");
        assertThat(storage.commits).isOne();
    }

    @Test
    void aPartPieceListsWhatIsNewAndKeepsAll() throws Exception {
        List<ChunkId> parts = new ArrayList<>();
        List<ChunkId> all = new ArrayList<>();
        write(dir, writer -> {
            PieceWriter.Lane lane = writer.newLane();
            ChunkList chunks = lane.newList();
            writer.parts().reading(chunks);
            long bytes = 0;
            for (int round = 0; round < 4; round++) {
                // The last batch is not sent: the next part piece must take it up.
                bytes += stream(lane, TestTree.random(round, 300_000), chunks);
                parts.add(writer.parts().save().orElseThrow());
            }
            lane.flush();
            parts.add(writer.parts().save().orElseThrow());
            chunks.forEach(chunk -> all.add(chunk.reference().id()));
            return file(bytes, ChunkList.references(chunks));
        });

        int listed = 0;
        for (ChunkId part : parts) {
            listed += children(children(part).getFirst()).size();
        }
        assertThat(listed).as("each chunk, and each earlier part").isEqualTo(all.size() + 4);
        assertThat(storage.begin(client).knows(List.of(parts.getLast()))).hasSize(1);
        assertThat(storage.missing(all).cardinality()).isZero();
    }

    private List<ChunkId> children(ChunkId id) throws IOException {
        byte[] frame = storage.store.read(id);
        return Frame.parse(frame, 0, frame.length).children();
    }

    @Test
    void nodesDoNotPileUpBehindALaneThatIsBusy() throws Exception {
        write(dir, writer -> {
            PieceWriter.Lane busy = writer.newLane();
            Reference chunk =
                    busy.small(new byte[] {1}, 1, PieceWriter.Earlier.NONE).reference();
            PieceWriter.Lane lane = writer.newLane();
            for (int i = 0; i < 5_000; i++) {
                lane.folder(List.of(ManifestEntry.file(("f" + i).getBytes(UTF_8), PLAIN, 1, 0, List.of(chunk))));
                assertThat(i - storage.puts).isLessThan(2 * 1024);
            }
            assertThat(storage.store.inventory().getFirst().id()).isEqualTo(chunk.id());
            return file(1, List.of(chunk));
        });
    }

    @Test
    void aJobForgetsIdsInsteadOfGrowing() {
        ChunkIdSet ids = new ChunkIdSet();
        assertThat(IntStream.rangeClosed(1, ChunkIdSet.MAX_IDS + 1).allMatch(i -> ids.add(id(i))))
                .isTrue();
        assertThat(ids.add(id(ChunkIdSet.MAX_IDS + 1))).isFalse();
        assertThat(ids.add(id(1))).isTrue();
    }

    private static ChunkId id(long number) {
        return ChunkId.of(ByteBuffer.allocate(ChunkId.BYTES).putLong(number).array());
    }

    @Test
    void theLimitOfOneFileFollowsTheChunkSize() throws Exception {
        write(dir, writer -> {
            PieceWriter.Lane lane = writer.newLane();
            lane.requireSize(16L << 30);
            assertThatThrownBy(() -> lane.requireSize((16L << 30) + 1))
                    .hasMessageContaining("more than 16 GiB of data");
            return file(0, List.of());
        });
    }
}
