/**
 * Telling people. Begin at {@link io.holdfast.node.alerts.AlertDispatcher}: each round it makes a {@code PendingAlerts} of what the
 * node sees; the {@code AlertOutbox} of each alert compares that with what its readers were told, and sends the difference as
 * one {@code AlertMessage}, when its {@code AlertRateLimiter} allows. What is wrong is not judged here, but by {@code HealthChecks}.
 */
@NullMarked
package io.holdfast.node.alerts;

import org.jspecify.annotations.NullMarked;
