package io.holdfast.agent.piece;

import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.WrongKey;

/** The key that opens a data piece: the client's own keys, or a grant of that piece. */
@FunctionalInterface
public interface PieceKey {
    /**
     * Returns the reference to the piece's root.
     *
     * @throws WrongKey if this key does not open the piece
     */
    Reference open(PieceHeader piece) throws WrongKey;
}
