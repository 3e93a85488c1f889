package io.holdfast.agent.piece;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkSealer;
import io.holdfast.chunk.Reference;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A direct-mapped cache of a job's recently encrypted chunks, by fingerprint. A duplicate then costs one hash instead of
 * compression and encryption. At most 5 MB. Thread-safe.
 */
final class RecentChunkCache {
    private static final int PAGES = 1 << 8;
    private static final int SLOTS_PER_PAGE = 1 << 8;
    private static final int KEY_OFFSET = ChunkSealer.FINGERPRINT_BYTES + ChunkId.BYTES;
    private static final int SLOT_BYTES = KEY_OFFSET + Reference.KEY_BYTES;

    /** A slot has fingerprint, id and content key, or zeros. Pages are made on demand, since a continuous job's states need few. */
    private final byte[] @Nullable [] pages = new byte[PAGES][];

    /** Returns the cached reference for a fingerprint, or null. */
    synchronized @Nullable Reference get(ByteBuffer fingerprint) {
        byte[] slots = pages[pageOf(fingerprint)];
        int at = slotOffset(fingerprint);
        if (slots == null
                || !ByteBuffer.wrap(slots, at, ChunkSealer.FINGERPRINT_BYTES).equals(fingerprint)) {
            return null;
        }
        int id = at + ChunkSealer.FINGERPRINT_BYTES;
        return Reference.of(
                ChunkId.of(Arrays.copyOfRange(slots, id, id + ChunkId.BYTES)),
                slots,
                at + KEY_OFFSET,
                Reference.KEY_BYTES);
    }

    synchronized void put(ByteBuffer fingerprint, Reference reference) {
        byte[] slots = pages[pageOf(fingerprint)];
        if (slots == null) {
            slots = new byte[SLOTS_PER_PAGE * SLOT_BYTES];
            pages[pageOf(fingerprint)] = slots;
        }
        int at = slotOffset(fingerprint);
        fingerprint.get(fingerprint.position(), slots, at, ChunkSealer.FINGERPRINT_BYTES);
        System.arraycopy(reference.id().bytes(), 0, slots, at + ChunkSealer.FINGERPRINT_BYTES, ChunkId.BYTES);
        reference.copyKeyTo(slots, at + KEY_OFFSET);
    }

    /** Picks the cache slot by the fingerprint's leading bits, which are uniformly distributed since it is a keyed hash. */
    private static int slotOffset(ByteBuffer fingerprint) {
        return (fingerprint.getInt(fingerprint.position()) & SLOTS_PER_PAGE - 1) * SLOT_BYTES;
    }

    private static int pageOf(ByteBuffer fingerprint) {
        return Integer.divideUnsigned(fingerprint.getInt(fingerprint.position()), SLOTS_PER_PAGE) & PAGES - 1;
    }
}
