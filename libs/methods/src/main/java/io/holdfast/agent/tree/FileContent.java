package io.holdfast.agent.tree;

import io.holdfast.agent.piece.PieceReader;
import io.holdfast.chunk.ChunkPosition;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.StoreException;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;

/**
 * Reads a backed-up file at any offset. Where a manifest lacks the lengths of chunks, they are learned on the way: the first
 * read far into a file decodes all chunks before it. Not thread-safe.
 */
public final class FileContent {
    /** The number of chunks per request during sequential reads. */
    private static final int READ_AHEAD_CHUNKS = 8;

    private static final int COPY_BUFFER_BYTES = 256 << 10;

    private final PieceReader piece;
    private final ManifestEntry file;

    /** For each hole, the bytes of all holes up to and including it. */
    private final long[] holeBytes;

    /** For each chunk that was decoded, the data offset after it; data offsets do not count holes. */
    private long[] chunkEnds = new long[1];

    private int knownChunks;
    private List<byte[]> frames = List.of();
    private int firstFrame;
    private byte[] chunk = new byte[0];
    private int chunkIndex = -1;

    /** @param file an entry of type FILE */
    public FileContent(PieceReader piece, ManifestEntry file) {
        this.piece = piece;
        this.file = file;
        this.holeBytes =
                file.holes().stream().mapToLong(ManifestEntry.Hole::length).toArray();
        Arrays.parallelPrefix(holeBytes, Long::sum);
    }

    /** Writes the whole file; holes as zeros. */
    public void copyTo(OutputStream out) throws IOException {
        ByteBuffer buffer = ByteBuffer.allocate((int) Math.min(COPY_BUFFER_BYTES, file.size()));
        for (long position = 0; position < file.size(); position += buffer.position()) {
            read(position, buffer.clear());
            out.write(buffer.array(), 0, buffer.position());
        }
    }

    /** Fills {@code into} starting at offset {@code from}, stopping at the end of the file. */
    public void read(long from, ByteBuffer into) throws IOException {
        try {
            for (long position = from; into.hasRemaining() && position < file.size(); ) {
                position += readSome(position, into);
            }
        } catch (UncheckedIOException e) {
            throw Objects.requireNonNull(e.getCause());
        }
    }

    /** Reads within one hole or chunk. */
    private int readSome(long position, ByteBuffer into) throws IOException {
        int next = firstHoleEndingAfter(position);
        ManifestEntry.Hole hole = next < holeBytes.length ? file.holes().get(next) : null;
        if (hole != null && hole.offset() <= position) {
            int zeros = (int) Math.min(into.remaining(), hole.offset() + hole.length() - position);
            into.put(new byte[zeros]);
            return zeros;
        }
        long untilHole = (hole == null ? file.size() : hole.offset()) - position;
        int start = seek(file.offset() + position - (next == 0 ? 0 : holeBytes[next - 1]));
        int length = (int) Math.min(untilHole, Math.min(into.remaining(), chunk.length - start));
        into.put(chunk, start, length);
        return length;
    }

    private int firstHoleEndingAfter(long position) {
        int found = Collections.binarySearch(
                file.holes(),
                new ManifestEntry.Hole(position, 0),
                Comparator.comparingLong(hole -> hole.offset() + hole.length()));
        return found >= 0 ? found + 1 : -found - 1;
    }

    /** Decodes the chunk that has this data offset, and returns the offset within it. */
    private int seek(long dataOffset) throws IOException {
        ChunkPosition located = file.locate(dataOffset).orElse(null);
        if (located != null) {
            decode(located.index());
            if (chunk.length != file.content().get(located.index()).length()) {
                throw new StoreException.Corrupt("a chunk has another length than the manifest says");
            }
            return (int) (dataOffset - located.start());
        }
        while (knownChunks == 0 || chunkEnds[knownChunks - 1] <= dataOffset) {
            measureNextChunk();
        }
        int found = Arrays.binarySearch(chunkEnds, 0, knownChunks, dataOffset);
        int index = found >= 0 ? found + 1 : -found - 1;
        decode(index);
        return (int) (dataOffset - (chunkEnds[index] - chunk.length));
    }

    private void measureNextChunk() throws IOException {
        int chunks = file.content().size();
        if (knownChunks == chunks) {
            throw new StoreException.Corrupt("its chunks hold fewer bytes than its size");
        }
        decode(knownChunks);
        long end = chunk.length + (knownChunks == 0 ? 0 : chunkEnds[knownChunks - 1]);
        if (chunk.length == 0 || (chunks > 1 && end > file.dataBytes())) {
            throw new StoreException.Corrupt("its chunks do not add up to its size");
        }
        if (knownChunks == chunkEnds.length) {
            chunkEnds = Arrays.copyOf(chunkEnds, 2 * knownChunks);
        }
        chunkEnds[knownChunks++] = end;
    }

    private void decode(int index) throws IOException {
        if (index == chunkIndex) {
            return;
        }
        if (index < firstFrame || index >= firstFrame + frames.size()) {
            frames = fetch(index, index == chunkIndex + 1 && index > 0 ? READ_AHEAD_CHUNKS : 1);
            firstFrame = index;
        }
        chunk = piece.chunk(file.content().get(index), frames.get(index - firstFrame));
        chunkIndex = index;
    }

    /** Fetches {@code count} frames, or only the first if that fails: damage in the read-ahead must not fail the read. */
    private List<byte[]> fetch(int first, int count) throws IOException {
        List<Reference> content = file.content();
        try {
            return piece.frames(List.copyOf(content.subList(first, Math.min(content.size(), first + count))));
        } catch (StoreException e) {
            if (count == 1) {
                throw e;
            }
            return fetch(first, 1);
        }
    }
}
