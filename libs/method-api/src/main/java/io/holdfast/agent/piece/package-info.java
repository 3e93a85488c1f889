/**
 * Data pieces, as a job writes and reads them. Every method uses this package, and nothing in it knows
 * a file system.
 *
 * <p>A backup gives its data to a {@link io.holdfast.agent.piece.PieceWriter}.
 * A restore takes its data from a {@link io.holdfast.agent.piece.PieceReader}. A job reaches the storage through
 * {@link io.holdfast.agent.piece.JobStorage}, and reports to a {@link io.holdfast.agent.piece.JobMonitor}.
 */
@NullMarked
package io.holdfast.agent.piece;

import org.jspecify.annotations.NullMarked;
