package io.holdfast.agent.piece;

import io.holdfast.chunk.ChunkId;
import java.io.IOException;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/**
 * A storage as one job sees it. Port; the adapter speaks to the Storage service. Thread-safe. Every
 * method fails with an {@link IOException} that says what the storage refused or how it was lost;
 * after such a failure of {@link #put} the session is of no more use.
 */
public interface JobStorage extends FrameSource, AutoCloseable {
    /** Which store this is: key of the file cache, with the epoch. */
    UUID incarnation();

    /**
     * Names pieces that this client has backed up before: what they hold need not be sent again.
     *
     * @param pieces ids of PIECE frames, at most 1000
     * @return those that the store has
     */
    Set<ChunkId> knows(List<ChunkId> pieces) throws IOException;

    /** Which of these the store lacks, as far as this job may know; bit i stands for {@code ids.get(i)}. At most 4096 ids. */
    BitSet missing(List<ChunkId> ids) throws IOException;

    /** Sends a frame, soon. Returns at once, or when there is room; blocks while the storage is behind. */
    void put(byte[] frame) throws IOException;

    /** Says that no more is put for now: what an adapter has gathered of small frames goes out. */
    void flush() throws IOException;

    /** Waits until all that was put before is fsynced at the storage. */
    void awaitDurable() throws IOException;

    /** Sealed bytes acknowledged as fsynced. */
    long durableBytes();

    /** Frames acknowledged as fsynced. */
    long durableFrames();

    /** Makes the data piece, or answers what it lacks. */
    Committed commit(byte[] pieceFrame) throws IOException;

    /**
     * What {@link #commit} answered.
     *
     * @param missing ids to send again, at most 10,000; empty when the piece is durable
     */
    record Committed(List<ChunkId> missing) {
        /** Copies the list. */
        public Committed {
            missing = List.copyOf(missing);
        }
    }

    @Override
    void close();
}
