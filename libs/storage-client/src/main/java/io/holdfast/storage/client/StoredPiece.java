package io.holdfast.storage.client;

import io.holdfast.chunk.LogPosition;
import io.holdfast.chunk.PieceHeader;
import java.util.UUID;

/**
 * A data piece with its position in a store.
 *
 * @param header what it says of itself
 * @param store incarnation of the store
 * @param position of the durable log there, not before the end of the PIECE frame
 */
public record StoredPiece(PieceHeader header, UUID store, LogPosition position) {}
