/**
 * Assembles, starts and stops the components of a running node.
 *
 * <p>Start at {@code NodeServer}, which creates them in dependency order. {@code LeaderBackgroundTasks} runs the tasks of the active
 * site's leader. {@code LayeringTest} enforces the package order in docs/internals.md.
 */
@NullMarked
package io.holdfast.node.server;

import org.jspecify.annotations.NullMarked;
