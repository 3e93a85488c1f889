package io.holdfast.agent.piece;

import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.Reference;
import io.holdfast.chunk.WrongKey;
import java.time.Instant;
import java.util.Optional;

/** The key that opens a data piece: the client's own keys, or a grant of that piece. */
@FunctionalInterface
public interface PieceKey {
    /**
     * Returns the reference to the piece's root.
     *
     * @throws WrongKey if this key does not open the piece
     */
    Reference open(PieceHeader piece) throws WrongKey;

    /** The moment whose state is read, if the piece has several; empty for the newest. */
    default Optional<Instant> moment() {
        return Optional.empty();
    }

    /** Returns this key for the state of a moment. */
    default PieceKey at(Instant moment) {
        PieceKey newest = this;
        return new PieceKey() {
            @Override
            public Reference open(PieceHeader piece) throws WrongKey {
                return newest.open(piece);
            }

            @Override
            public Optional<Instant> moment() {
                return Optional.of(moment);
            }
        };
    }
}
