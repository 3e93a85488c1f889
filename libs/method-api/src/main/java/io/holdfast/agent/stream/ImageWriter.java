package io.holdfast.agent.stream;

import io.holdfast.agent.piece.ChunkList;
import io.holdfast.agent.piece.ChunkPipeline;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.KnownChunk;
import io.holdfast.agent.piece.PieceWriter;
import io.holdfast.chunk.ChunkSealer;
import io.holdfast.chunk.ManifestEntry;
import io.holdfast.chunk.ManifestEntry.Hole;
import io.holdfast.chunk.Reference;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;

/**
 * Stores a disk as a sparse file whose chunks are its blocks. Their boundaries are fixed, so an unchanged block is taken from the
 * previous backup without reading it. Used once.
 */
final class ImageWriter {
    /** The granularity of change. Smaller blocks would add more to the store's index than they save. */
    static final int BLOCK_BYTES = 512 << 10;

    private static final byte[] ZEROS = new byte[BLOCK_BYTES];
    static final ByteBuffer NO_FINGERPRINT = ByteBuffer.allocate(ChunkSealer.FINGERPRINT_BYTES);

    private final PieceWriter writer;
    private final PieceWriter.Lane lane;
    private final ChunkList chunks;
    private final ChunkPipeline pipeline;
    private final List<Hole> holes = new ArrayList<>();
    private final byte[] block = new byte[BLOCK_BYTES];

    ImageWriter(PieceWriter writer, PieceWriter.Lane lane) {
        this.writer = writer;
        this.lane = lane;
        this.chunks = lane.newList();
        this.pipeline = lane.pipeline(chunks);
    }

    List<Hole> holes() {
        return holes;
    }

    List<Reference> content() {
        return ChunkList.references(chunks);
    }

    /** @param before this disk in the backup that {@link BlockSource#mayHaveChanged} refers to */
    void write(BlockSource disk, Optional<ManifestEntry> before) throws IOException {
        writer.parts().reading(chunks);
        try {
            Optional<StoredBlocks> stored =
                    before.filter(entry -> isBlockAligned(entry, disk.size())).map(StoredBlocks::new);
            for (long offset = 0; offset < disk.size(); offset += BLOCK_BYTES) {
                writer.monitor().checkCancelled();
                int length = (int) Math.min(BLOCK_BYTES, disk.size() - offset);
                Optional<Reference> old =
                        stored.isEmpty() ? Optional.empty() : stored.get().next(offset, length);
                if (stored.isEmpty() || disk.mayHaveChanged(offset, length)) {
                    storeBlock(disk, offset, length);
                } else if (old.isPresent()) {
                    pipeline.add(new KnownChunk(old.get(), NO_FINGERPRINT));
                } else {
                    addZeros(offset, length);
                }
                lane.requireSize((long) BLOCK_BYTES * chunks.size());
            }
            pipeline.finish();
            lane.requireSize((long) BLOCK_BYTES * chunks.size()); // with the last sealed blocks
        } catch (UncheckedIOException e) {
            throw PieceWriter.ofSource(e);
        }
    }

    private void storeBlock(BlockSource disk, long offset, int length) throws IOException {
        if (disk.mayHaveData(offset, length)) {
            disk.read(offset, block, length);
            writer.monitor().countRead(length);
            if (!Arrays.equals(block, 0, length, ZEROS, 0, length)) {
                pipeline.add(block, 0, length, PieceWriter.Earlier.NONE);
                return;
            }
        }
        addZeros(offset, length);
    }

    private void addZeros(long offset, int length) {
        if (!holes.isEmpty() && holes.getLast().offset() + holes.getLast().length() == offset) {
            Hole last = holes.removeLast();
            holes.add(new Hole(last.offset(), last.length() + length));
        } else if (holes.size() < ManifestEntry.MAX_HOLES) {
            holes.add(new Hole(offset, length));
        } else {
            writer.monitor().countRead(length);
            pipeline.add(ZEROS, 0, length, PieceWriter.Earlier.NONE); // deduplicated
        }
    }

    /** Whether the entry is an image of this size, with one chunk for each block outside its holes. */
    static boolean isBlockAligned(ManifestEntry entry, long size) {
        return entry.size() == size
                && entry.offset() == 0
                && entry.content().size() == Math.ceilDiv(entry.dataBytes(), BLOCK_BYTES)
                && entry.holes().stream()
                        .allMatch(hole -> hole.offset() % BLOCK_BYTES == 0
                                && (hole.length() % BLOCK_BYTES == 0 || hole.offset() + hole.length() == size));
    }

    /** Walks the blocks of a stored disk. */
    private static final class StoredBlocks {
        private final List<Hole> holes;
        private final Iterator<Reference> chunks;
        private int holeIndex;

        StoredBlocks(ManifestEntry entry) {
            this.holes = entry.holes();
            this.chunks = entry.content().iterator();
        }

        /** The chunk of the next block; empty in a hole. */
        Optional<Reference> next(long offset, int length) throws JobFailed {
            if (holeIndex < holes.size() && offset >= holes.get(holeIndex).offset()) {
                if (offset + length
                        == holes.get(holeIndex).offset() + holes.get(holeIndex).length()) {
                    holeIndex++;
                }
                return Optional.empty();
            }
            Reference chunk = chunks.next();
            if (chunk.length() != 0 && chunk.length() != length) {
                throw new JobFailed(
                        "The previous backup of this disk has blocks of another size. Run the backup again with --full");
            }
            return Optional.of(chunk.withLength(length));
        }
    }
}
