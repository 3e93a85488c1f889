/**
 * What may go, decided without a clock, a file or a thread: {@code RetentionPlan} which data pieces
 * expire, {@code SiteRetentionPlan} at which site, {@code GcStateMachine} when a store may mark and sweep, {@code FrameGcStates} what every frame is
 * meanwhile, {@code ReachableFrames} what a mark finds. The store and the joint simulation run these same
 * classes. The rules and their reasons are in {@code GC.md} of this module.
 */
@NullMarked
package io.holdfast.chunk.gc;

import org.jspecify.annotations.NullMarked;
