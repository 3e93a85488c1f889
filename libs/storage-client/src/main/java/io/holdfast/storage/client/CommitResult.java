package io.holdfast.storage.client;

import io.holdfast.chunk.ChunkId;
import java.util.List;

/**
 * A storage service's response to the commit of a piece.
 *
 * @param missing what it lacks, at most 10,000 ids; empty when the piece is durable
 */
public record CommitResult(List<ChunkId> missing) {
    public CommitResult {
        missing = List.copyOf(missing);
    }

    /** True when the piece is durable. */
    public boolean committed() {
        return missing.isEmpty();
    }
}
