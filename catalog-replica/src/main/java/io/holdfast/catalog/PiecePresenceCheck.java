package io.holdfast.catalog;

import io.holdfast.chunk.ChunkId;
import java.io.IOException;

/**
 * Checks that this site's storage holds a piece before its row from another database is applied. Called by several threads.
 */
@FunctionalInterface
public interface PiecePresenceCheck {
    /** Lets everything pass: for a catalog whose storage is looked after elsewhere. */
    PiecePresenceCheck OPEN = header -> true;

    /**
     * Whether the PIECE frame is durable here. Once true, it stays true until the piece is forgotten.
     *
     * @throws IOException when it could not be asked; the row waits
     */
    boolean isDurable(ChunkId pieceHeader) throws IOException;
}
