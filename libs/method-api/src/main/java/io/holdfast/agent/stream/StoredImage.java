package io.holdfast.agent.stream;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.PieceReader;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.StoreException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/** A disk that {@link DumpWriter#addImage} has stored, for reading its blocks in any order. Thread-safe. */
public final class StoredImage {
    /** The size of each block but the last. */
    public static final int BLOCK_BYTES = ImageWriter.BLOCK_BYTES;

    /** Bounds the work and the memory that a malicious backup can cause. */
    private static final long MAX_BYTES = 64L << 40;

    private final PieceReader piece;
    private final String name;
    private final ManifestEntry file;

    /** The disk as alternating runs of stored blocks and holes, by their first block. */
    private final TreeMap<Integer, Run> runs = new TreeMap<>();

    /** @param firstChunk in the file's content; negative for a hole */
    private record Run(int endBlock, int firstChunk) {}

    StoredImage(PieceReader piece, String name, ManifestEntry file) throws JobFailed {
        if (file.size() > MAX_BYTES || !ImageWriter.isBlockAligned(file, file.size())) {
            throw JobFailed.refusal(
                    "Disk '%s' is larger than 64 TiB, or not stored in blocks; nothing was restored. Restore it without warm, start or test"
                            .formatted(name));
        }
        this.piece = piece;
        this.name = name;
        this.file = file;
        int block = 0;
        int chunk = 0;
        for (ManifestEntry.Hole hole : file.holes()) {
            int start = blocksOf(hole.offset());
            runs.put(block, new Run(start, chunk));
            chunk += start - block;
            block = blocksOf(hole.offset() + hole.length());
            runs.put(start, new Run(block, -1));
        }
        runs.put(block, new Run(blocksOf(file.size()), chunk));
    }

    /** The number of blocks of a disk of this size. */
    public static int blocksOf(long bytes) {
        return Math.toIntExact(Math.ceilDiv(bytes, BLOCK_BYTES));
    }

    /** The offset at which a block begins. */
    public static long offsetOf(int block) {
        return (long) block * BLOCK_BYTES;
    }

    /** The disk's size in bytes. */
    public long size() {
        return file.size();
    }

    public int blocks() {
        return blocksOf(size());
    }

    public int length(int block) {
        return (int) Math.min(BLOCK_BYTES, size() - offsetOf(block));
    }

    /** Equal for disks of one size only if all their blocks have equal ids. Fetches nothing. */
    public long contentId() {
        return file.contentId();
    }

    /** Whether a block is all zeros, and not stored. */
    public boolean isHole(int block) {
        return runOf(block).getValue().firstChunk() < 0;
    }

    /** The first later block that is a hole if this one is none, or the reverse; at most {@link #blocks}. */
    public int endOfRun(int block) {
        return runOf(block).getValue().endBlock();
    }

    private Map.Entry<Integer, Run> runOf(int block) {
        return Objects.requireNonNull(runs.floorEntry(Objects.checkIndex(block, blocks())));
    }

    /** The id of a block's chunk; empty in a hole. Fetches only the manifest. */
    public Optional<ChunkId> id(int block) throws IOException {
        return chunk(block).map(Reference::id);
    }

    private Optional<Reference> chunk(int block) throws IOException {
        Map.Entry<Integer, Run> run = runOf(block);
        int first = run.getValue().firstChunk();
        try {
            return first < 0 ? Optional.empty() : Optional.of(file.content().get(first + block - run.getKey()));
        } catch (UncheckedIOException e) {
            throw Objects.requireNonNull(e.getCause());
        }
    }

    /** Fetches blocks in one request, and verifies them. */
    public List<byte[]> read(List<Integer> blocks) throws IOException {
        List<Reference> chunks = new ArrayList<>();
        for (int block : blocks) {
            chunk(block).ifPresent(chunks::add);
        }
        Iterator<byte[]> frames = piece.frames(chunks).iterator();
        Iterator<Reference> references = chunks.iterator();
        List<byte[]> contents = new ArrayList<>();
        for (int block : blocks) {
            byte[] content = isHole(block) ? new byte[length(block)] : piece.chunk(references.next(), frames.next());
            if (content.length != length(block)) {
                throw new StoreException.Corrupt("Block %d of disk '%s' has %d bytes instead of %d"
                        .formatted(block, name, content.length, length(block)));
            }
            contents.add(content);
        }
        return contents;
    }
}
