package io.holdfast.agent.piece;

import io.holdfast.chunk.ChunkId;
import io.holdfast.storage.client.FrameSink;
import java.io.IOException;
import java.util.List;

/** Where the frames of a piece are read from. */
public interface FrameSource {
    /**
     * Reads frames, in this order, in the caller's thread; at most 1024 ids.
     *
     * @throws IOException when the storage does not have one whole: the sink has got those before it,
     *     and gets none after it
     */
    void read(List<ChunkId> ids, FrameSink sink) throws IOException;
}
