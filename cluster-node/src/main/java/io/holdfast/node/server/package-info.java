/**
 * Assembles, starts and stops the components of a running node.
 *
 * <p>Start at {@code NodeServer}, which builds one wiring class for each area, in dependency order. Dependencies are constructor
 * arguments; a cycle goes through {@code NodeParts.Late}. {@code LeaderBackgroundTasks} runs the tasks of the active
 * site's leader. {@code LayeringTest} enforces the package order in docs/dev/internals.md.
 */
@NullMarked
package io.holdfast.node.server;

import org.jspecify.annotations.NullMarked;
