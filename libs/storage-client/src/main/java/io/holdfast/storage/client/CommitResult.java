package io.holdfast.storage.client;

import io.holdfast.chunk.ChunkId;
import java.util.List;

/**
 * What a storage said to a piece.
 *
 * @param missing what it lacks, at most 10,000 ids; empty when the piece is durable
 */
public record CommitResult(List<ChunkId> missing) {
    /** Copies the list. */
    public CommitResult {
        missing = List.copyOf(missing);
    }

    /** True when the piece is durable. */
    public boolean committed() {
        return missing.isEmpty();
    }
}
