package io.holdfast.node.api;

import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The header of a data piece, with its encrypted key. Only the client's keys or the recovery key decrypt it; servers have neither.
 *
 * @param piece the piece's id
 * @param header the PIECE frame ({@code standard/FRAMES.md}), in base64
 * @param settings of a device's piece: all its frames, a {@code SettingsPiece} of {@code settings.proto} in base64; else absent
 */
public record SealedPiece(
        UUID piece, String header, @Nullable String settings) {}
