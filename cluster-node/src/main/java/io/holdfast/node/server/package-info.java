/**
 * The running server: puts the rooms of {@code io.holdfast.node} together, and starts and stops them.
 *
 * <p>{@code NodeServer} makes the parts of one node, in the order in which they need each other. {@code LeaderServices} runs
 * what only the leader of the active site does. The order of the packages is in docs/internals.md, and {@code LayeringTest} holds it.
 */
@NullMarked
package io.holdfast.node.server;

import org.jspecify.annotations.NullMarked;
