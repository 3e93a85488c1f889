package io.holdfast.catalog;

import io.holdfast.standard.Epoch;
import java.util.UUID;

/**
 * Marks a data piece as deleted. Its row is kept but no longer listed.
 *
 * @param piece whose
 * @param reason for people
 * @param epoch in which it was decided
 */
public record Tombstone(UUID piece, String reason, Epoch epoch) {}
