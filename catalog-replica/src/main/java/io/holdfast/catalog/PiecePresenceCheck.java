package io.holdfast.catalog;

import io.holdfast.chunk.ChunkId;
import java.io.IOException;

/**
 * Checks that this site's storage holds a piece before its row from another database is applied. Called by several threads.
 */
@FunctionalInterface
public interface PiecePresenceCheck {
    /** For a catalog whose storage is checked elsewhere. */
    PiecePresenceCheck ACCEPT_ALL = header -> true;

    /**
     * Whether the PIECE frame is durable here. Once true, it stays true until the piece is forgotten.
     *
     * @throws IOException if the storage cannot be queried; the row then waits
     */
    boolean isDurable(ChunkId pieceHeader) throws IOException;
}
