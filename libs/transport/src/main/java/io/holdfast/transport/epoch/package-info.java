/**
 * Fencing: the highest epoch that this process has obeyed, kept durably. Everything
 * that answers requests calls {@link io.holdfast.transport.epoch.EpochGuard#observe} first.
 */
@NullMarked
package io.holdfast.transport.epoch;

import org.jspecify.annotations.NullMarked;
