package io.holdfast.node.api;

import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The sealed beginning of a data piece. Only its client's keys and the recovery key open it; servers have
 * neither.
 *
 * @param piece which
 * @param header the PIECE frame ({@code FORMAT.md}), in base64
 * @param settings of a device's piece: all its frames, a {@code SettingsPiece} of {@code settings.proto} in base64; else absent
 */
public record SealedPiece(UUID piece, String header, @Nullable String settings) {}
