/**
 * Keeps the stores and catalogs of both sites complete and in sync.
 *
 * <p>{@code StoreReplicationService} and {@code CatalogReplicator} replicate chunks and rows, {@code StoreRepairService} scrubs and
 * repairs a store, {@code StorageFailoverManager} redirects a lost storage service to the other site, and {@code StoreGcClients} calls
 * the garbage collectors of all stores.
 */
@NullMarked
package io.holdfast.node.stores;

import org.jspecify.annotations.NullMarked;
