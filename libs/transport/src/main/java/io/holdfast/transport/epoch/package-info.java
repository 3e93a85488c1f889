/**
 * Fencing: persists the highest epoch that this process has accepted. Every request handler calls
 * {@link io.holdfast.transport.epoch.EpochGuard#observe} first.
 */
@NullMarked
package io.holdfast.transport.epoch;

import org.jspecify.annotations.NullMarked;
