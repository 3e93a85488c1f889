/**
 * Long-term backup history, which outlives the jobs in the cluster state. The leader's
 * {@link io.holdfast.node.history.HistoryWriter} writes to every catalog database of both sites; any node's
 * {@link io.holdfast.node.history.HistoryService} reads one of them. ADR 21 explains how double counting is avoided.
 */
@NullMarked
package io.holdfast.node.history;

import org.jspecify.annotations.NullMarked;
