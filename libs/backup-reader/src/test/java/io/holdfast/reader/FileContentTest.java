package io.holdfast.reader;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.agent.piece.PieceReader;
import io.holdfast.agent.tree.FileContent;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.StoreException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class FileContentTest {
    private final MemoryPiece memory = new MemoryPiece();

    private FileContent stored(long size, List<ManifestEntry.Hole> holes, List<Reference> chunks, int offset)
            throws IOException {
        PieceReader piece =
                memory.open(ManifestEntry.file(new byte[] {'f'}, MemoryPiece.PLAIN, size, 0, holes, chunks, offset));
        return new FileContent(piece, piece.find(piece.root(), new byte[] {'f'}).orElseThrow());
    }

    private static byte[] read(FileContent content, long from, int length) throws IOException {
        ByteBuffer buffer = ByteBuffer.allocate(length);
        content.read(from, buffer);
        return Arrays.copyOf(buffer.array(), buffer.position());
    }

    @Test
    void anyRangeOfAnyLayoutOfChunksAndHolesReadsAsTheFile() throws IOException {
        for (int seed = 0; seed < 60; seed++) {
            Random random = new Random(seed);
            byte[] file = new byte[1 + random.nextInt(3_000)];
            List<ManifestEntry.Hole> holes = new ArrayList<>();
            ByteArrayOutputStream data = new ByteArrayOutputStream();
            boolean hole = random.nextBoolean();
            for (int at = 0, length; at < file.length; at += length, hole = !hole) {
                length = Math.min(file.length - at, 1 + random.nextInt(400));
                if (hole) {
                    holes.add(new ManifestEntry.Hole(at, length));
                } else {
                    byte[] bytes = new byte[length];
                    random.nextBytes(bytes);
                    System.arraycopy(bytes, 0, file, at, length);
                    data.writeBytes(bytes);
                }
            }
            List<Reference> chunks = new ArrayList<>();
            for (int at = 0, end; at < data.size(); at = end) {
                end = Math.min(data.size(), at + 1 + random.nextInt(1 + seed * 10));
                chunks.add(memory.chunk(Arrays.copyOfRange(data.toByteArray(), at, end))
                        .withLength(seed % 2 == 0 ? end - at : 0));
            }
            FileContent content = stored(file.length, holes, chunks, 0);

            for (int i = 0; i < 30; i++) {
                int from = random.nextInt(file.length + 1);
                int length = random.nextInt(500);
                assertThat(read(content, from, length))
                        .as("seed %d, %d bytes from %d", seed, length, from)
                        .isEqualTo(Arrays.copyOfRange(file, from, Math.min(file.length, from + length)));
            }
            ByteArrayOutputStream whole = new ByteArrayOutputStream();
            content.copyTo(whole);
            assertThat(whole.toByteArray()).as("seed %d", seed).isEqualTo(file);
        }
    }

    @Test
    void aSmallFileIsItsOwnPartOfASharedChunk() throws IOException {
        FileContent content = stored(3, List.of(), List.of(memory.chunk("onetwothree".getBytes(UTF_8))), 3);
        assertThat(read(content, 0, 100)).asString().isEqualTo("two");
    }

    @Test
    void aLostChunkFailsOnlyTheReadsThatReachIt() throws IOException {
        List<Reference> chunks = Stream.of("aa", "bb", "cc")
                .map(text -> memory.chunk(text.getBytes(UTF_8)))
                .toList();
        FileContent content = stored(6, List.of(), chunks, 0);
        memory.frames.remove(chunks.get(2).id());
        assertThat(read(content, 0, 4)).asString().isEqualTo("aabb");
        assertThatThrownBy(() -> read(content, 0, 5)).isInstanceOf(StoreException.Missing.class);
    }

    @Test
    void aFileWithTooFewBytesIsDamaged() throws IOException {
        FileContent content = stored(9, List.of(), List.of(memory.chunk(new byte[4])), 0);
        assertThatThrownBy(() -> read(content, 0, 9)).isInstanceOf(StoreException.Corrupt.class);
    }

    @Test
    void aReadFarIntoALargeFileFetchesOneChunkAndTheNodesAboveIt() throws IOException {
        List<Reference> chunks = new ArrayList<>();
        StringBuilder file = new StringBuilder();
        for (int i = 0; i < 20_000; i++) {
            byte[] plain = (i + ",").getBytes(UTF_8);
            chunks.add(memory.chunk(plain).withLength(plain.length));
            file.append(i).append(',');
        }
        FileContent content = stored(file.length(), List.of(), chunks, 0);
        for (int from : new int[] {file.length() - 2, 70_001, 33_333, 0}) {
            memory.reads = 0;
            assertThat(read(content, from, 1)).asString().isEqualTo(file.substring(from, from + 1));
            assertThat(memory.reads).isLessThanOrEqualTo(3);
        }
    }

    @Test
    void aWrongLengthIsDamage() throws IOException {
        Reference chunk = memory.chunk(new byte[4]);
        FileContent content = stored(8, List.of(), List.of(chunk.withLength(6), chunk.withLength(2)), 0);
        assertThatThrownBy(() -> read(content, 5, 1)).isInstanceOf(StoreException.Corrupt.class);
    }
}
