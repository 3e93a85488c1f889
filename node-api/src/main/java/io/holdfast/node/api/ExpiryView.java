package io.holdfast.node.api;

import java.util.UUID;

/**
 * A backup that is scheduled to expire, or has expired but may still be stored at a site.
 *
 * @param piece the backup's id
 * @param expired when it expired or will expire
 * @param canBeTakenBack whether the expiry can be undone until then
 * @param who the operator, or {@code retention}
 * @param reason the reason for the expiry
 */
public record ExpiryView(UUID piece, Moment expired, boolean canBeTakenBack, String who, String reason) {}
