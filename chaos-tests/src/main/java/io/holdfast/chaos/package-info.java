/**
 * Black-box testing of a cluster. {@code fault} injects full disks, power loss, bit flips and network partitions; {@code
 * cluster} runs clusters of real processes under those faults. Benchmarks are test code, run by {@code ops/bench}.
 */
@NullMarked
package io.holdfast.chaos;

import org.jspecify.annotations.NullMarked;
