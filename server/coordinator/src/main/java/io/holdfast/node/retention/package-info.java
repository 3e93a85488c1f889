/**
 * Retention and the coordination of garbage collection.
 *
 * <p>{@code RetentionService} expires pieces by policy or on request. {@code GcCoordinator} has the stores delete unreferenced
 * data, after {@code SurvivingCopyProof} has confirmed the copies that the other site must keep. See
 * {@code libs/chunk-store/GC.md}.
 */
@NullMarked
package io.holdfast.node.retention;

import org.jspecify.annotations.NullMarked;
