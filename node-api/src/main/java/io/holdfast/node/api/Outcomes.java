package io.holdfast.node.api;

import java.util.OptionalDouble;

/**
 * Backup counts by outcome.
 *
 * @param good completed with all sources
 * @param atBoth of the good ones, confirmed at both sites
 * @param warned of the good ones, with warnings
 * @param failed did not complete with all sources
 * @param missed were due by schedule, and were never started
 * @param cancelled stopped by a user, or by the loss of a site
 * @param storedBytes what they sent to the store, after deduplication and compression
 */
public record Outcomes(
        long good, long atBoth, long warned, long failed, long missed, long cancelled, long storedBytes) {
    /** No backup at all. */
    public static final Outcomes NONE = new Outcomes(0, 0, 0, 0, 0, 0, 0);

    public Outcomes plus(Outcomes more) {
        return new Outcomes(
                good + more.good,
                atBoth + more.atBoth,
                warned + more.warned,
                failed + more.failed,
                missed + more.missed,
                cancelled + more.cancelled,
                storedBytes + more.storedBytes);
    }

    /** The total number of backups that were due. */
    public long due() {
        return good + failed + missed + cancelled;
    }

    /** Returns the success rate, from 0 to 1; empty if no backup was due. */
    public OptionalDouble rate() {
        return due() == 0 ? OptionalDouble.empty() : OptionalDouble.of((double) good / due());
    }

    /** Formats the success rate as in {@code 99.4 %}, rounded down; a dash if no backup was due. */
    public String percent() {
        if (due() == 0) {
            return "-";
        }
        long tenths = good * 1000 / due();
        return tenths / 10 + (tenths % 10 == 0 ? "" : "." + tenths % 10) + " %";
    }

    /**
     * Returns the code of the best outcome: {@code b} a backup at both sites, {@code l} at one, {@code f} only
     * failed or cancelled ones, {@code m} only missed ones, {@code n} none was due.
     */
    public char letter() {
        if (good > 0) {
            return atBoth > 0 ? 'b' : 'l';
        }
        return failed + cancelled > 0 ? 'f' : missed > 0 ? 'm' : 'n';
    }
}
