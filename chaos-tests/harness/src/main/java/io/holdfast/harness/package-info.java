/** The chaos harness: runs workloads against a real cluster under faults, and checks the history. Start at {@link io.holdfast.harness.ChaosRun}. */
@NullMarked
package io.holdfast.harness;

import org.jspecify.annotations.NullMarked;
