package io.holdfast.storage.client;

import io.holdfast.chunk.ChunkId;
import java.io.IOException;

/** Takes the frames of a read, in the order asked, in the caller's thread. */
@FunctionalInterface
public interface FrameSink {
    /** The sink owns the array. An exception ends the read and propagates to its caller. */
    void accept(ChunkId id, byte[] frame) throws IOException;
}
