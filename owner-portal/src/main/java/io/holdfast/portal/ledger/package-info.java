/**
 * The portal's database of job statistics, stored as numbers under opaque ids. {@link io.holdfast.portal.ledger.JobFeedConsumer}
 * fills it from the cluster's feed, and reports read {@link io.holdfast.portal.ledger.JobStatsStore}. Each portal has its own
 * independent database (ADR 27).
 */
@NullMarked
package io.holdfast.portal.ledger;

import org.jspecify.annotations.NullMarked;
