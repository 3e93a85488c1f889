/**
 * The site-loss drill: runs a disaster, a failover and a failback on a temporary cluster of real processes, with a copy of the
 * user's files.
 *
 * <p>Start at {@link io.holdfast.chaos.drill.SiteLossDrill}. It starts and kills processes
 * ({@link io.holdfast.chaos.cluster.ClusterProcesses}), runs commands ({@link io.holdfast.chaos.cluster.CliDriver}), compares trees
 * ({@link io.holdfast.chaos.compare.TreeComparer}), and reports to {@link io.holdfast.chaos.drill.DrillProgressPrinter} and
 * {@link io.holdfast.chaos.drill.DrillReport}. It treats the cluster as a black box, except to measure how many bytes two stopped
 * stores differ by ({@link io.holdfast.chaos.drill.StoreDifference}).
 */
@NullMarked
package io.holdfast.chaos.drill;

import org.jspecify.annotations.NullMarked;
