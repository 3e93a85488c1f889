/**
 * Writing and reading data pieces (backups). Used by every method, and independent of any file system.
 *
 * <p>A backup gives its data to a {@link io.holdfast.agent.piece.PieceWriter}.
 * A restore takes its data from a {@link io.holdfast.agent.piece.PieceReader}. A job reaches the storage through
 * {@link io.holdfast.agent.piece.JobStorage}, and reports to a {@link io.holdfast.agent.piece.JobMonitor}.
 */
@NullMarked
package io.holdfast.agent.piece;

import org.jspecify.annotations.NullMarked;
