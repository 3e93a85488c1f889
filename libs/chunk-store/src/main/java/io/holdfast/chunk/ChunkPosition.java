package io.holdfast.chunk;

import java.util.List;
import java.util.Optional;

/**
 * A chunk's place in its file.
 *
 * @param index in the file's list of chunks
 * @param start the bytes of all chunks before it
 */
public record ChunkPosition(int index, long start) {
    static final ChunkPosition FIRST = new ChunkPosition(0, 0);

    /**
     * Returns the position of the chunk that contains {@code dataOffset}, given the chunk lengths from here on. Empty if a
     * length is unknown or the chunks end earlier.
     */
    Optional<ChunkPosition> advanceTo(long dataOffset, List<Integer> lengths) {
        long at = start;
        for (int i = 0; i < lengths.size() && lengths.get(i) > 0; at += lengths.get(i++)) {
            if (dataOffset < at + lengths.get(i)) {
                return Optional.of(new ChunkPosition(index + i, at));
            }
        }
        return Optional.empty();
    }
}
