/** Finds the problems that drive {@code status}, its exit code, alerts and metrics. Start at {@code HealthChecks}. */
@NullMarked
package io.holdfast.node.health;

import org.jspecify.annotations.NullMarked;
