/**
 * The workload {@code lifecycle} of {@code ops/chaos}: sequences of operations and disasters on the
 * test kit, judged by a model. A new feature adds its entry to {@code Operations}.
 */
package io.holdfast.chaos.lifecycle;
