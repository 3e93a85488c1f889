package io.holdfast.chunk;

import java.security.SecureRandom;
import java.util.Arrays;
import java.util.List;

/**
 * The last two thousand ids or so that a walk has met, so that it need not look for them again. A look for a client's own frame is not padded,
 * and is some nanoseconds longer or shorter where somebody had the frame before. A manifest that names a guess in each of its nodes would
 * add those up; now it must name thousands of other frames for each such look. Takes up to 64 KiB. Not thread-safe.
 */
final class RecentIds {
    private static final int PLACE_BITS = 11;
    private static final SecureRandom RANDOM = new SecureRandom();

    /** Secret, so that no client knows which id pushes out which. */
    private final long factor = RANDOM.nextLong() | 1;

    private final byte[] sought = new byte[ChunkId.BYTES];
    private final boolean[] taken = new boolean[1 << PLACE_BITS];
    private byte[] ids = {};

    /** Notes an id. @return false only when it was noted before */
    boolean add(ChunkId id) {
        ids = ids.length > 0 ? ids : new byte[ChunkId.BYTES << PLACE_BITS];
        int place = place(id);
        int at = ChunkId.BYTES * place;
        id.copyTo(sought, 0);
        if (taken[place] && Arrays.equals(ids, at, at + sought.length, sought, 0, sought.length)) {
            return false;
        }
        taken[place] = true;
        id.copyTo(ids, at);
        return true;
    }

    private int place(ChunkId id) {
        return (int) (id.prefix() * factor >>> Long.SIZE - PLACE_BITS);
    }

    /** Has the next {@link #add} of an id answer true. */
    void forget(ChunkId id) {
        taken[place(id)] = false;
    }

    /** The memory that it takes. Any thread may ask, and may be told an older number. */
    int bytes() {
        return ids.length;
    }

    /** Notes all. @return those for which {@link #add} is true, in their order */
    List<ChunkId> addAll(List<ChunkId> all) {
        return all.stream().filter(this::add).toList();
    }
}
