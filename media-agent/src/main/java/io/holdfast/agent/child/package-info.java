/**
 * Reads other clients' pieces in a child process, since a compromised client can craft one that exhausts the heap (ADR 40).
 * {@link io.holdfast.agent.child.ChildProcessJobRunner} starts a {@link io.holdfast.agent.child.ChildMain} for each task. The agent
 * holds the storage session and relays frames to the child over {@code child.proto}.
 */
@NullMarked
package io.holdfast.agent.child;

import org.jspecify.annotations.NullMarked;
