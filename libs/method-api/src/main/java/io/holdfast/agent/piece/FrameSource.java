package io.holdfast.agent.piece;

import io.holdfast.chunk.ChunkId;
import io.holdfast.storage.client.FrameSink;
import java.io.IOException;
import java.util.List;

/** Where the frames of a piece are read from. */
public interface FrameSource {
    /**
     * Passes up to 1024 frames to the sink, in order, on the calling thread.
     *
     * @throws IOException if a frame is missing or damaged; the sink has then received exactly the frames before it
     */
    void read(List<ChunkId> ids, FrameSink sink) throws IOException;

    /**
     * Like {@link #read}, but the storage need not hash the chunks. The caller verifies each, and must {@link #read} one that is
     * wrong: only then does the storage notice the damage, and repair it.
     */
    default void readUnverified(List<ChunkId> ids, FrameSink sink) throws IOException {
        read(ids, sink);
    }

    /** How many reads should be open at once, so that the link to the storage is not idle between them. */
    default int readsToFillLink() {
        return 1;
    }
}
