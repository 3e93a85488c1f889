package io.holdfast.replication.state;

import io.holdfast.standard.FormatException;
import java.util.Optional;
import java.util.UUID;

/**
 * A legal hold: the pieces it covers cannot expire, by policy or manually, until it is released.
 *
 * @param piece the single piece that it covers; exactly one of {@code piece} and {@code client} is present
 * @param client the client whose present and future pieces it covers
 * @param timeMicros the leader's time, epoch microseconds
 * @param who the operator
 */
public record LegalHold(
        UUID id, Optional<UUID> piece, Optional<UUID> client, long timeMicros, String who, String reason) {
    public LegalHold {
        requirePieceOrClient(id, piece, client);
    }

    static void requirePieceOrClient(UUID id, Optional<UUID> piece, Optional<UUID> client) {
        if (piece.isPresent() == client.isPresent()) {
            throw new FormatException("hold", id.toString(), "a piece or a client");
        }
    }

    public boolean covers(UUID pieceId, UUID clientId) {
        return piece.equals(Optional.of(pieceId)) || client.equals(Optional.of(clientId));
    }
}
