/**
 * What became of backups, for longer than the record keeps their jobs. The leader's {@link
 * io.holdfast.node.history.HistoryWriter} tells every catalog database of both sites; any node's {@link
 * io.holdfast.node.history.HistoryService} reads one of them. Why nothing is counted twice: ADR 21.
 */
@NullMarked
package io.holdfast.node.history;

import org.jspecify.annotations.NullMarked;
