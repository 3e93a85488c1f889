/**
 * Another client's piece is read in a child process with a heap of its own, and never in the agent: it may be a thief's, made
 * to fill any heap. {@link io.holdfast.agent.child.IsolatedPieceJobs} starts a {@link io.holdfast.agent.child.ChildMain} for each task.
 * The agent keeps the session with the storage, and passes frames on; the two speak {@code child.proto}. See ADR 40.
 */
@NullMarked
package io.holdfast.agent.child;

import org.jspecify.annotations.NullMarked;
