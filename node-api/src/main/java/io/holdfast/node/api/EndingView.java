package io.holdfast.node.api;

import java.util.UUID;

/**
 * A pending expiry or release of a hold, which can be undone until it is due.
 *
 * @param id of a data piece or a legal hold
 * @param what a description of it
 * @param since when it was requested
 * @param due when it takes effect
 * @param who the operator
 * @param reason in the operator's words
 */
public record EndingView(UUID id, String what, Moment since, Moment due, String who, String reason) {}
