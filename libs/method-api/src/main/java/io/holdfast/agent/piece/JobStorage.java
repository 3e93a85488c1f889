package io.holdfast.agent.piece;

import io.holdfast.chunk.ChunkId;
import java.io.IOException;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/**
 * A job's interface to the Storage service. Thread-safe. Methods throw an {@link IOException} that describes the refusal or
 * connection loss. After {@link #put} fails, the session is unusable.
 */
public interface JobStorage extends FrameSource, AutoCloseable {
    /** Returns the id of the store instance. Together with the epoch, it keys the file cache. */
    UUID incarnation();

    /**
     * Declares earlier pieces of this client, so that their chunks need not be sent again.
     *
     * @param pieces ids of PIECE frames, at most 1000
     * @return the pieces that the store has
     */
    Set<ChunkId> knows(List<ChunkId> pieces) throws IOException;

    /** Returns a set in which bit i means that {@code ids.get(i)} is absent or not visible to this job. At most 4096 ids. */
    BitSet missing(List<ChunkId> ids) throws IOException;

    /** Queues a frame for upload. Blocks while the storage is applying backpressure. */
    void put(byte[] frame) throws IOException;

    /** Sends any buffered small frames. Call it when no more frames follow for now. */
    void flush() throws IOException;

    /** Waits until all that was put before is fsynced at the storage. */
    void awaitDurable() throws IOException;

    /** Sealed bytes acknowledged as fsynced. */
    long durableBytes();

    /** Frames acknowledged as fsynced. */
    long durableFrames();

    /** Commits the data piece, or returns the missing ids. */
    Committed commit(byte[] pieceFrame) throws IOException;

    /**
     * The result of {@link #commit}.
     *
     * @param missing ids to send again, at most 10,000; empty if the piece is durable
     */
    record Committed(List<ChunkId> missing) {
        public Committed {
            missing = List.copyOf(missing);
        }
    }

    @Override
    void close();
}
