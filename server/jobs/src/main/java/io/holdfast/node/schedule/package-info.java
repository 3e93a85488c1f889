/** Decides which backups are due, and when they may start. Start at {@code JobScheduler}. */
@NullMarked
package io.holdfast.node.schedule;

import org.jspecify.annotations.NullMarked;
