package io.holdfast.replication.state;

import io.holdfast.standard.Site;

/**
 * A site that an operator has declared lost, so that nothing waits for it any more. Cleared when the site is heard from again.
 *
 * @param timeMicros the leader's time, epoch microseconds
 * @param who the operator
 * @param reason the reason that the operator gave
 */
public record AbandonedSite(Site site, long timeMicros, String who, String reason) {}
