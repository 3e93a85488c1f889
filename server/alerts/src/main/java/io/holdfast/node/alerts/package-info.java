/**
 * Alert delivery. Start at {@link io.holdfast.node.alerts.AlertDispatcher}, which builds {@code PendingAlerts} each round. Each
 * alert's {@code AlertOutbox} compares them with what was already sent, and sends the difference as one {@code AlertMessage} when
 * its {@code AlertRateLimiter} allows. The problems themselves are detected by {@code HealthChecks}.
 */
@NullMarked
package io.holdfast.node.alerts;

import org.jspecify.annotations.NullMarked;
