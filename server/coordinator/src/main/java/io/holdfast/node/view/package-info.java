/**
 * What people are shown of the record. Pure functions over one state of it.
 *
 * <p>{@code ApiViews} makes the answers of the REST API, {@code ReturnedSiteViews} the report of a site that comes back,
 * and {@code HealthChecks} says what needs somebody: status, its exit code and the metrics are told from it.
 */
@NullMarked
package io.holdfast.node.view;

import org.jspecify.annotations.NullMarked;
