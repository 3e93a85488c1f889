package io.holdfast.portal.ledger;

import io.holdfast.node.api.Outcomes;
import io.micronaut.core.annotation.Introspected;

/**
 * The totals of some jobs.
 *
 * @param about the system or the day that they have in common
 * @param good backups
 * @param atBoth of these, proven at both sites
 * @param warned of these, with warnings
 * @param failed backups
 * @param missed backups
 * @param cancelled backups
 * @param storedBytes that all backups have added to the store
 * @param largestBytes that the largest good one stands for
 * @param timed good backups of which it is known how long they took
 * @param backupMillis that these took together
 * @param restores that have worked, tests among them
 * @param restoresFailed the others
 * @param restoredBytes written by those that have worked
 * @param restoreMillis that these took together
 */
@Introspected
public record JobStats(
        long about,
        long good,
        long atBoth,
        long warned,
        long failed,
        long missed,
        long cancelled,
        long storedBytes,
        long largestBytes,
        long timed,
        long backupMillis,
        long restores,
        long restoresFailed,
        long restoredBytes,
        long restoreMillis) {
    /** No job at all. */
    public static final JobStats NONE = new JobStats(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0);

    /** Both together. */
    public JobStats plus(JobStats more) {
        return new JobStats(
                about,
                good + more.good,
                atBoth + more.atBoth,
                warned + more.warned,
                failed + more.failed,
                missed + more.missed,
                cancelled + more.cancelled,
                storedBytes + more.storedBytes,
                Math.max(largestBytes, more.largestBytes),
                timed + more.timed,
                backupMillis + more.backupMillis,
                restores + more.restores,
                restoresFailed + more.restoresFailed,
                restoredBytes + more.restoredBytes,
                restoreMillis + more.restoreMillis);
    }

    /** What the success rate is made of. A backup that somebody has cancelled says nothing of that. */
    public Outcomes rated() {
        return new Outcomes(good, atBoth, warned, failed, missed, 0, storedBytes);
    }
}
