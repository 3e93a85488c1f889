package io.holdfast.node.api;

import java.util.UUID;

/**
 * The sealed beginning of a data piece. Only its client's keys and the recovery key open it; servers have
 * neither.
 *
 * @param piece which
 * @param header the PIECE frame ({@code FORMAT.md}), in base64
 */
public record SealedPiece(UUID piece, String header) {}
