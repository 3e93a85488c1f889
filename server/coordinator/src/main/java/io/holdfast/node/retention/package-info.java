/**
 * How long data is kept, and how it goes.
 *
 * <p>{@code RetentionService} lets pieces expire by policy or by an operator's word, {@code GcCoordinator} has the stores
 * deleted what no piece needs any more, and {@code SurvivingCopyProof} asks before that whether the other site holds it.
 * See {@code libs/chunk-store/GC.md}.
 */
@NullMarked
package io.holdfast.node.retention;

import org.jspecify.annotations.NullMarked;
