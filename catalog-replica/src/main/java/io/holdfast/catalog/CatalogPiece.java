package io.holdfast.catalog;

import java.util.Optional;

/**
 * A data piece returned by a catalog query.
 *
 * @param forgotten its tombstone, if it is marked as deleted
 */
public record CatalogPiece(CatalogRow row, Optional<Tombstone> forgotten) {}
