/**
 * User-facing views and health checks, as pure functions of the cluster state.
 *
 * <p>{@code ApiViewFactory} builds REST responses, and {@code ReturnedSiteViews} the report on a returned site. {@code HealthChecks}
 * finds the problems that drive {@code status}, its exit code and the metrics.
 */
@NullMarked
package io.holdfast.node.view;

import org.jspecify.annotations.NullMarked;
