package io.holdfast.chunk.folder;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.PieceCompletenessVerifier;
import io.holdfast.chunk.StoreException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Reads frames from an open store and verifies them against their ids. Damaged frames count as missing from then on. Thread-safe.
 *
 * @param folder of the store, for messages
 */
record FrameReader(Path folder, ChunkIndex index, PackBackend backend, PieceCompletenessVerifier verifier) {
    /** @throws StoreException when the frame is missing or damaged, or the disk fails */
    byte[] read(ChunkId id) throws StoreException {
        ChunkIndex.Located at = locateIntact(id);
        byte[] frame = readBytes(at);
        if (!Frame.id(frame).equals(id)) {
            throw reportDamage(at, "its bytes have another id");
        }
        return frame;
    }

    /** Returns a DATA frame without hashing it; empty for another kind, and for one that is missing or plainly damaged. */
    Optional<byte[]> readUnverified(ChunkId id) throws StoreException {
        try {
            ChunkIndex.Located at = locateIntact(id);
            return at.kind() == FrameKind.DATA ? Optional.of(readBytes(at)) : Optional.empty();
        } catch (StoreException.Missing | StoreException.Corrupt e) {
            return Optional.empty();
        }
    }

    private ChunkIndex.Located locateIntact(ChunkId id) throws StoreException {
        ChunkIndex.Located at = index.locate(id);
        if (at == null) {
            throw new StoreException.Missing("Chunk " + id + " is not in store " + folder);
        }
        if (at.damaged()) {
            throw reportDamage(at, "its bytes were found damaged before");
        }
        return at;
    }

    private byte[] readBytes(ChunkIndex.Located at) throws StoreException {
        ChunkId id = at.id();
        byte[] record = new byte[PackFormat.RECORD_HEADER_BYTES];
        byte[] frame = new byte[at.frameBytes()];
        try {
            backend.read(at, record, frame);
        } catch (IOException e) {
            if (PackBackend.isLost(e)) {
                throw reportDamage(at, "the pack " + e.getMessage());
            }
            throw new StoreException.Failed(
                    "Could not read chunk %s from %s at offset %d: %s"
                            .formatted(id, backend.packName(at.pack()), at.offset(), e.getMessage()),
                    e);
        }
        if (PackFormat.frameBytes(record, 0) != frame.length) {
            throw reportDamage(at, "the record header before it is damaged");
        }
        return frame;
    }

    private StoreException.Corrupt reportDamage(ChunkIndex.Located at, String why) {
        var _ = index.markDamaged(at.number());
        verifier.invalidate();
        return new StoreException.Corrupt(
                "Chunk %s in %s at offset %d is damaged: %s. Send it again or repair it from the other site"
                        .formatted(at.id(), backend.packName(at.pack()), at.offset(), why));
    }
}
