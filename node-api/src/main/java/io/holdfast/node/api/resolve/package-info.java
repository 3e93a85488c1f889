/**
 * Chooses the data of a restore. {@link io.holdfast.node.api.resolve.RestorePointResolver} is the one place that does so: the leader
 * runs it for commands, plans and warm copies, and pages and bare stores run it on the backups that they list.
 */
@NullMarked
package io.holdfast.node.api.resolve;

import org.jspecify.annotations.NullMarked;
