/**
 * Rebalancing within a storage pool; start at {@code PoolRebalancer}. Uploads to a pool are in {@code io.holdfast.storage.client},
 * and commits in {@code io.holdfast.storage.service}.
 */
@NullMarked
package io.holdfast.replication.pool;

import org.jspecify.annotations.NullMarked;
