/**
 * Shipping: makes the other site's storage hold the frames of this one, while jobs still run.
 * Runs in the storage process and knows no Ratis. Begin at {@link
 * io.holdfast.replication.ship.FrameShipper}.
 */
@NullMarked
package io.holdfast.replication.ship;

import org.jspecify.annotations.NullMarked;
