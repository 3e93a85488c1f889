/**
 * The portal's own database: how the jobs of owned systems have ended, as numbers under opaque ids. {@link
 * io.holdfast.portal.ledger.JobFeedConsumer} fills it from the cluster's feed, and reports read {@link io.holdfast.portal.ledger.JobStatsStore}.
 * Each portal has its own, and they never talk to each other (ADR 27).
 */
@NullMarked
package io.holdfast.portal.ledger;

import org.jspecify.annotations.NullMarked;
