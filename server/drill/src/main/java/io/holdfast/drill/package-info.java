/**
 * The site-loss drill: runs a disaster, a failover and a failback on a temporary cluster of real processes, with a copy of the
 * user's files.
 *
 * <p>Start at {@link io.holdfast.drill.SiteLossDrill}. It starts and kills processes
 * ({@link io.holdfast.drill.process.ClusterProcesses}), runs commands ({@link io.holdfast.drill.process.CliDriver}), compares trees
 * ({@link io.holdfast.drill.tree.TreeComparer}), and reports to {@link io.holdfast.drill.DrillProgressPrinter} and
 * {@link io.holdfast.drill.DrillReport}. It treats the cluster as a black box, except to measure how many bytes two stopped
 * stores differ by ({@link io.holdfast.drill.StoreDifference}).
 */
@NullMarked
package io.holdfast.drill;

import org.jspecify.annotations.NullMarked;
