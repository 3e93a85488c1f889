package io.holdfast.chunk;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chunk.ManifestEntry.Hole;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.PrimitiveIterator;
import java.util.TreeMap;
import java.util.function.IntSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** What these bytes miss, a backup would take for unchanged. */
class FolderEntryEncodingTest {
    private static final int VALUES = 24;

    private static byte[] bytes(IntSupplier next) {
        return new byte[] {(byte) next.getAsInt()};
    }

    private static Reference reference(IntSupplier next) {
        return Reference.of(ChunkId.of(Arrays.copyOf(bytes(next), ChunkId.BYTES)), new byte[Reference.KEY_BYTES]);
    }

    /** Each of its values is 1, but one is 2. */
    private static List<ManifestEntry> folder(int changed) {
        PrimitiveIterator.OfInt values =
                IntStream.range(0, VALUES).map(i -> i == changed ? 2 : 1).iterator();
        IntSupplier n = values::nextInt;
        var plain = new FileAttributes(0, 0, 0, "", "", new Timestamp(0, 0), 0, new TreeMap<>());
        var rich = new FileAttributes(
                n.getAsInt(),
                n.getAsInt(),
                n.getAsInt(),
                "u" + n.getAsInt(),
                "g" + n.getAsInt(),
                new Timestamp(n.getAsInt(), n.getAsInt()),
                n.getAsInt(),
                new TreeMap<>(Map.of("user." + n.getAsInt(), bytes(n))));
        return List.of(
                ManifestEntry.file(
                                bytes(n),
                                rich,
                                9L * n.getAsInt(),
                                n.getAsInt(),
                                List.of(new Hole(n.getAsInt(), n.getAsInt())),
                                List.of(reference(n)),
                                n.getAsInt())
                        .withDigest(n.getAsInt()),
                ManifestEntry.directory(bytes(n), plain, reference(n)),
                ManifestEntry.special(bytes(n), ManifestEntry.Type.SYMLINK, plain, bytes(n), 0, 0),
                ManifestEntry.special(
                        new byte[] {'d'},
                        n.getAsInt() == 1 ? ManifestEntry.Type.BLOCK_DEVICE : ManifestEntry.Type.CHARACTER_DEVICE,
                        plain,
                        new byte[0],
                        0,
                        n.getAsInt()));
    }

    private static ByteBuffer of(int changed) {
        return ByteBuffer.wrap(FolderEntryEncoding.of(folder(changed)).orElseThrow());
    }

    @Test
    void everyValueCountsAndNothingElse() {
        assertThat(IntStream.range(-1, VALUES).mapToObj(FolderEntryEncodingTest::of))
                .doesNotHaveDuplicates()
                .contains(of(VALUES));
        assertThat(List.of(ManifestEntry.class, FileAttributes.class, Timestamp.class, Hole.class))
                .as("a new field belongs into FolderEntryEncoding, and into this test")
                .map(type -> type.getRecordComponents().length)
                .containsExactly(12, 8, 2, 2);
    }

    @Test
    void aHugeFolderIsNotEncoded() {
        assertThat(FolderEntryEncoding.of(Collections.nCopies(10_000, folder(0).getFirst())))
                .isEmpty();
    }
}
