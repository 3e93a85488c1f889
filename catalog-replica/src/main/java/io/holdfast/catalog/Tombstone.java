package io.holdfast.catalog;

import io.holdfast.standard.Epoch;
import java.util.UUID;

/**
 * Marks a data piece as deleted. Its row is kept but no longer listed.
 *
 * @param reason for display
 * @param epoch the epoch in which it was deleted
 */
public record Tombstone(UUID piece, String reason, Epoch epoch) {}
