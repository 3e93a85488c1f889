/**
 * Runs clusters of real processes and injects faults into their machines.
 *
 * <p>{@link io.holdfast.chaos.cluster.ClusterBackend} is the interface: start, kill, pause, partition, delay, disk, clock.
 * {@link io.holdfast.chaos.cluster.NamespaceBackend} gives each machine a network namespace of its own; the drill runs the same
 * programs on loopback addresses ({@link io.holdfast.drill.process.ClusterProcesses}). {@link io.holdfast.drill.process.CliDriver}
 * runs commands as a user would.
 */
@NullMarked
package io.holdfast.chaos.cluster;

import org.jspecify.annotations.NullMarked;
