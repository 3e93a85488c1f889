package io.holdfast.chunk.folder;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.FrameKind;
import java.util.BitSet;
import java.util.HashSet;
import java.util.Set;

/**
 * Decides which damaged frames one mark keeps. A damaged frame is the record that something needs repair, and while a store has one,
 * no backup is shown as protected. So it is garbage once it has been replaced, or when nothing that stays names it.
 */
final class DamageRetention {
    /** With more damaged frames than this, their ids are not held in memory and all unreplaced ones stay. */
    private static final int MAX_TRACKED_FRAMES = 100_000;

    private final ChunkIndex index;
    private final BitSet replaced = new BitSet();
    private final BitSet unreplaced = new BitSet();
    private final Set<ChunkId> unneeded = new HashSet<>();
    private final Set<ChunkId> damagedNodes = new HashSet<>();

    /** Whether a needed frame cannot be read, so that any other may be below it. */
    private boolean keepsAll;

    DamageRetention(ChunkIndex index, BitSet damaged, Set<ChunkId> expired) {
        this.index = index;
        for (int n = damaged.nextSetBit(0); n >= 0; n = damaged.nextSetBit(n + 1)) {
            ChunkIndex.Located at = index.get(n);
            if (index.findDurable(at.id()) >= 0) {
                replaced.set(n);
                continue;
            }
            unreplaced.set(n);
            keepsAll |= unneeded.size() == MAX_TRACKED_FRAMES
                    || (at.kind() == FrameKind.PIECE && !expired.contains(at.id()));
            if (!keepsAll) {
                unneeded.add(at.id());
                if (at.kind() == FrameKind.NODE) {
                    damagedNodes.add(at.id());
                }
            }
        }
    }

    /** Records that a live frame references {@code id}, of which the store has no intact copy. */
    void markNeeded(ChunkId id) {
        unneeded.remove(id);
        keepsAll |= damagedNodes.contains(id);
    }

    /** The damaged frames that may become fossils, once the walk is over. */
    BitSet garbage() {
        BitSet garbage = (BitSet) replaced.clone();
        if (!keepsAll) {
            unreplaced.stream()
                    .filter(n -> unneeded.contains(index.get(n).id()))
                    .forEach(garbage::set);
        }
        return garbage;
    }
}
