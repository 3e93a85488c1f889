package io.holdfast.node.api;

import java.util.UUID;

/**
 * A data piece that has expired and may still be at a site, or that is to expire.
 *
 * @param piece its identity
 * @param expired when it has expired, or is to
 * @param canBeTakenBack whether it can be undone until then
 * @param who the operator, or {@code retention}
 * @param reason why
 */
public record ExpiryView(
        UUID piece, Moment expired, boolean canBeTakenBack, String who, String reason) {}
