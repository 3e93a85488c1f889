package io.holdfast.agent.piece;

import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.WrongKey;

/** The key that opens a data piece: the client's own keys, or a grant of that piece. */
@FunctionalInterface
public interface PieceKey {
    /**
     * The reference to the piece's root.
     *
     * @throws WrongKey when this is not for that piece; the message says what is the case
     */
    Reference open(PieceHeader piece) throws WrongKey;
}
