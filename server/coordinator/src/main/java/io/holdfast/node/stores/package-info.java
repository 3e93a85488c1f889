/**
 * The stores and catalogs of both sites: that each has what it should.
 *
 * <p>{@code StoreReplication} and {@code CatalogReplicator} carry chunks and rows to the other site, {@code StoreRepairService}
 * compares a store with what the record proves, {@code StorageFailovers} serves a lost storage from the other site,
 * and {@code StoreGcClients} asks the stores of both sites what they hold and delete.
 */
@NullMarked
package io.holdfast.node.stores;

import org.jspecify.annotations.NullMarked;
