package io.holdfast.agent.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.agent.piece.KnownChunk;
import io.holdfast.agent.service.TestTree;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ManifestEntry.Hole;
import io.holdfast.chunk.Reference;
import io.holdfast.standard.Chunking;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class FileCacheTest {
    private static final ChunkId PIECE = ChunkId.of(TestTree.random(7, 32));

    @TempDir
    Path dir;

    private final FileCache.Key key = new FileCache.Key(new UUID(3, 4), 1, Chunking.DEFAULT, bytes("/source"));

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static FileCache.CachedFile known(int seed) {
        List<KnownChunk> content = new ArrayList<>();
        for (int i = 0; i < seed % 7; i++) {
            byte[] bytes = TestTree.random(seed * 10L + i, 32);
            content.add(
                    new KnownChunk(Reference.of(ChunkId.of(bytes), bytes), ByteBuffer.wrap(Arrays.copyOf(bytes, 16))));
        }
        return new FileCache.CachedFile(
                bytes("name" + seed),
                seed * 1000L,
                seed,
                -seed,
                seed + 7,
                5,
                seed,
                seed % 2 == 0,
                List.of(new Hole(seed, 9)),
                content,
                new SmallFileBundler.Place(seed, SmallFileBundler.MAX_FILES * SmallFileBundler.MAX_FILE_BYTES));
    }

    private Path write() throws IOException {
        Path file = dir.resolve("cache");
        try (FileCache.Writer writer = new FileCache.Writer(file, key)) {
            writer.addFolder(bytes(""), List.of(known(1), known(2)));
            writer.addFolder(bytes("a/b"), List.of(known(3)));
            List<FileCache.CachedFile> many = new ArrayList<>();
            for (int i = 0; i < 10_000; i++) {
                many.add(known(i));
            }
            writer.addFolder(bytes("many"), many);
            writer.commit(PIECE);
        }
        return file;
    }

    @Test
    void whatWasWrittenIsFoundAgain() throws Exception {
        Path file = write();
        assertThat(dir.resolve("cache.new")).doesNotExist();
        try (FileCache cache = FileCache.open(file, key)) {
            assertThat(cache.piece()).isEqualTo(PIECE);
            assertThat(cache.readFolder(bytes("nowhere"))).isEmpty();
            Map<FileCache.Name, FileCache.CachedFile> root = cache.readFolder(bytes(""));
            assertThat(root).hasSize(2);
            FileCache.CachedFile two = root.get(new FileCache.Name(bytes("name2")));
            assertThat(two.content()).isEqualTo(known(2).content());
            assertThat(two.holes()).isEqualTo(known(2).holes());
            assertThat(two.place()).isEqualTo(known(2).place());
            assertThat(two.flags()).isEqualTo(2);
            assertThat(two.isUnchanged(2000, 2, -2, 9)).isTrue();
            assertThat(two.isUnchanged(2000, 2, -2, 10)).isFalse();
            assertThat(cache.readFolder(bytes("many"))).hasSize(10_000);
        }
    }

    @Test
    void eachOfManyFoldersIsFound() throws Exception {
        Path file = dir.resolve("cache");
        try (FileCache.Writer writer = new FileCache.Writer(file, key)) {
            for (int i = 0; i < 1_000; i++) {
                writer.addFolder(bytes("folder" + i), List.of(known(i)));
                writer.addFolder(bytes("in many blocks"), List.of(known(i)));
            }
            writer.commit(PIECE);
        }
        try (FileCache cache = FileCache.open(file, key)) {
            for (int i = 0; i < 1_000; i++) {
                assertThat(cache.readFolder(bytes("folder" + i)).values())
                        .map(FileCache.CachedFile::content)
                        .containsExactly(known(i).content());
                assertThat(cache.readFolder(bytes("other" + i))).isEmpty();
            }
            assertThat(cache.readFolder(bytes("in many blocks"))).hasSize(1_000);
        }
    }

    @Test
    void aCacheFromBeforeBundlesIsUsed() throws Exception {
        Path file = dir.resolve("cache");
        String old = """
                SEZDQUNIRTMAAAArAAAAAAAAAAMAAAAAAAAABAAAAAEABAAAABAAAABAAAAAAAACL3NvdXJjZToPMyAA
                AACPthINhAAAAAAAAAABAAFhAAAAAAAAAAUAAAAAAAAAAQAAAAAAAAACAAAAAAAAAAMAAAAAAAAABIAA
                AAAAAAAAAAAAAQAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA
                AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAfUqFempteibAAAAAAAAADuCFkWoAAAAAAAA
                AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA0khGQ0FDSEUz
                """;
        Files.write(file, Base64.getMimeDecoder().decode(old));
        try (FileCache cache = FileCache.open(file, key)) {
            FileCache.CachedFile a = cache.readFolder(bytes("")).get(new FileCache.Name(bytes("a")));
            assertThat(a.isUnchanged(5, 1, 2, 3)).isTrue();
            assertThat(a.digest()).isZero();
            assertThat(a.noXattrs()).as("its ACLs are looked for again").isFalse();
            assertThat(a.content()).hasSize(1);
            assertThat(a.place()).isEqualTo(SmallFileBundler.Place.NONE);
        }
    }

    @Test
    void whatWasNotCommittedLeavesTheOldOne() throws Exception {
        Path file = write();
        try (FileCache.Writer writer = new FileCache.Writer(file, key)) {
            writer.addFolder(bytes("other"), List.of(known(1)));
        }
        try (FileCache cache = FileCache.open(file, key)) {
            assertThat(cache.readFolder(bytes("a/b"))).hasSize(1);
            assertThat(cache.readFolder(bytes("other"))).isEmpty();
        }
        assertThat(dir.resolve("cache.new")).doesNotExist();
    }

    @Test
    void anotherKeyIsNotUsed() throws Exception {
        Path file = write();
        for (FileCache.Key other : List.of(
                new FileCache.Key(new UUID(3, 5), 1, Chunking.DEFAULT, bytes("/source")),
                new FileCache.Key(new UUID(3, 4), 2, Chunking.DEFAULT, bytes("/source")),
                new FileCache.Key(new UUID(3, 4), 1, new Chunking(1 << 10, 1 << 14, 1 << 16, 2), bytes("/source")),
                new FileCache.Key(new UUID(3, 4), 1, Chunking.DEFAULT, bytes("/other")))) {
            assertThatThrownBy(() -> FileCache.open(file, other))
                    .isInstanceOf(FileCache.Unusable.class)
                    .hasMessageContaining("belongs to another");
        }
        assertThatThrownBy(() -> FileCache.open(dir.resolve("none"), key)).isInstanceOf(NoSuchFileException.class);
    }

    /** Whatever the bytes: it opens and tells the truth, or it is not used. */
    @Test
    void damageIsNoticed() throws Exception {
        byte[] whole = Files.readAllBytes(write());
        Map<FileCache.Name, FileCache.CachedFile> truth;
        try (FileCache cache = FileCache.open(dir.resolve("cache"), key)) {
            truth = cache.readFolder(bytes(""));
        }
        Random random = new Random(20261121);
        Path file = dir.resolve("damaged");
        for (int round = 0; round < 600; round++) {
            byte[] bytes = whole.clone();
            switch (round % 4) {
                case 0 -> bytes = Arrays.copyOf(bytes, random.nextInt(bytes.length));
                case 1 -> bytes[random.nextInt(bytes.length)] ^= (byte) (1 << random.nextInt(8));
                case 2 -> bytes[random.nextInt(300)] ^= (byte) (1 + random.nextInt(255));
                default -> bytes[bytes.length - 1 - random.nextInt(100)] ^= (byte) 0x55;
            }
            Files.write(file, bytes);
            try (FileCache cache = FileCache.open(file, key)) {
                Map<FileCache.Name, FileCache.CachedFile> found = cache.readFolder(bytes(""));
                assertThat(found.keySet()).isEqualTo(truth.keySet());
                cache.readFolder(bytes("many"));
            } catch (IOException expected) {
                assertThat(expected.getMessage()).isNotEmpty();
            }
        }
        for (int round = 0; round < 200; round++) {
            Files.write(file, TestTree.random(round, random.nextInt(200)));
            assertThatThrownBy(() -> FileCache.open(file, key)).isInstanceOf(FileCache.Unusable.class);
        }
    }
}
