package io.holdfast.reader;

import io.holdfast.agent.piece.FrameSource;
import io.holdfast.agent.piece.JobStorage;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.StoreException;
import io.holdfast.storage.client.FrameSink;
import java.io.IOException;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/**
 * Presents one backup's frames as the storage for a restore or a listing.
 *
 * @param header served locally, because a node does not send it with the other frames
 */
public record ReadOnlyStorage(PieceHeader header, FrameSource frames) implements JobStorage {
    @Override
    public void read(List<ChunkId> ids, FrameSink sink) throws IOException {
        if (ids.size() == 1 && ids.getFirst().equals(header.id())) {
            sink.accept(ids.getFirst(), header.frame());
        } else {
            frames.read(ids, sink);
        }
    }

    @Override
    public UUID incarnation() {
        return new UUID(0, 0);
    }

    @Override
    public Set<ChunkId> knows(List<ChunkId> pieces) throws IOException {
        throw readOnly();
    }

    @Override
    public BitSet missing(List<ChunkId> ids) throws IOException {
        throw readOnly();
    }

    @Override
    public void put(byte[] frame) throws IOException {
        throw readOnly();
    }

    @Override
    public JobStorage.Committed commit(byte[] pieceFrame) throws IOException {
        throw readOnly();
    }

    private static IOException readOnly() {
        return new StoreException.ReadOnly("This backup is open for reading only");
    }

    @Override
    public void flush() {}

    @Override
    public void awaitDurable() {}

    @Override
    public long durableBytes() {
        return 0;
    }

    @Override
    public long durableFrames() {
        return 0;
    }

    @Override
    public void close() {}
}
