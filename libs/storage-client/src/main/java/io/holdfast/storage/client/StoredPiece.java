package io.holdfast.storage.client;

import io.holdfast.chunk.LogPosition;
import io.holdfast.chunk.PieceHeader;
import java.util.UUID;

/**
 * A committed piece and its position in a store.
 *
 * @param store the store's incarnation
 * @param position a durable log position at or after the end of the PIECE frame
 */
public record StoredPiece(PieceHeader header, UUID store, LogPosition position) {}
