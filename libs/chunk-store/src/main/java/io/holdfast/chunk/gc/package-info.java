/**
 * Retention and garbage collection logic, free of clocks, files and threads. {@code RetentionPlan} decides which pieces expire,
 * {@code SiteRetentionPlan} at which site, and {@code GcStateMachine} when a store may mark and sweep. {@code FrameGcStates} tracks
 * each frame. The store and the simulation run the same classes. See this module's {@code GC.md} for the rules and their reasons.
 */
@NullMarked
package io.holdfast.chunk.gc;

import org.jspecify.annotations.NullMarked;
