/**
 * The stores and catalogs of both sites: that each has what it should.
 *
 * <p>{@code Shipping} and {@code CatalogPump} carry chunks and rows to the other site, {@code StoreCare}
 * compares a store with what the record proves, {@code StorageMoves} serves a lost storage from the other site,
 * and {@code StoreCollectors} asks the stores of both sites what they hold and delete.
 */
@NullMarked
package io.holdfast.node.stores;

import org.jspecify.annotations.NullMarked;
