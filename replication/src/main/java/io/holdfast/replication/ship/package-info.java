/**
 * Replicates ("ships") a store's frames to the other site while jobs are still running, and scrubs the store. Runs with the storage
 * service and does not use Ratis. Start at {@link io.holdfast.replication.ship.FrameShipper}.
 */
@NullMarked
package io.holdfast.replication.ship;

import org.jspecify.annotations.NullMarked;
