/**
 * Black-box testing of a cluster: the site-loss drill, workloads, fault injection and checkers.
 *
 * <p>{@code compare} and {@code workload} share no code with the product, so a product bug cannot mask itself. {@code fault}
 * injects signals, full disks, power loss, bit flips and network partitions. {@code cluster} runs clusters of real processes.
 * {@code drill} scripts the site-loss drill with ordinary commands. Benchmarks are test code, run by {@code ops/bench}.
 */
@NullMarked
package io.holdfast.chaos;

import org.jspecify.annotations.NullMarked;
