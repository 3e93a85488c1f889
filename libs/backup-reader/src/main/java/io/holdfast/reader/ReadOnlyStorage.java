package io.holdfast.reader;

import io.holdfast.agent.piece.FrameSource;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.storage.client.FrameSink;
import java.io.IOException;
import java.util.List;

/**
 * Presents one backup's frames as the storage for a restore or a listing.
 *
 * @param header served locally, because a node does not send it with the other frames
 */
public record ReadOnlyStorage(PieceHeader header, FrameSource frames) implements FrameSource {
    @Override
    public void read(List<ChunkId> ids, FrameSink sink) throws IOException {
        if (ids.size() == 1 && ids.getFirst().equals(header.id())) {
            sink.accept(ids.getFirst(), header.frame());
        } else {
            frames.read(ids, sink);
        }
    }
}
