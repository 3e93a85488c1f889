package io.holdfast.portal.ledger;

import io.holdfast.node.api.Outcomes;
import io.micronaut.core.annotation.Introspected;

/**
 * The totals of a set of jobs.
 *
 * @param about the grouping key: a system's id or an epoch day
 * @param good successful backups
 * @param atBoth good backups that are verified at both sites
 * @param warned good backups with warnings
 * @param failed failed backups
 * @param missed missed backups
 * @param cancelled cancelled backups
 * @param storedBytes bytes that all backups added to the store
 * @param largestBytes the size of the largest good backup
 * @param timed good backups whose duration is known
 * @param backupMillis the total duration of the timed backups
 * @param restores successful restores, including tests
 * @param restoredBytes bytes written by successful restores
 * @param restoreMillis the total duration of successful restores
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
    public static final JobStats NONE = new JobStats(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0);

    public JobStats plus(JobStats other) {
        return new JobStats(
                about,
                good + other.good,
                atBoth + other.atBoth,
                warned + other.warned,
                failed + other.failed,
                missed + other.missed,
                cancelled + other.cancelled,
                storedBytes + other.storedBytes,
                Math.max(largestBytes, other.largestBytes),
                timed + other.timed,
                backupMillis + other.backupMillis,
                restores + other.restores,
                restoresFailed + other.restoresFailed,
                restoredBytes + other.restoredBytes,
                restoreMillis + other.restoreMillis);
    }

    /** Returns the outcomes that count for the success rate, which excludes cancelled backups. */
    public Outcomes ratedOutcomes() {
        return new Outcomes(good, atBoth, warned, failed, missed, 0, storedBytes);
    }
}
