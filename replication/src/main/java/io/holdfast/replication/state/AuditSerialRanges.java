package io.holdfast.replication.state;

import java.util.Collections;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The ranges of one source's serial numbers that have entered the audit log. Normally there is one range.
 *
 * @param ranges first and last of each, both included; they do not touch
 * @param newest number of the entry that came from this source last
 */
record AuditSerialRanges(NavigableMap<Long, Long> ranges, long newest) {
    /** Beyond so many ranges the lowest is forgotten. */
    private static final int MOST = 50;

    static final AuditSerialRanges NONE = new AuditSerialRanges(Collections.emptyNavigableMap(), 0);

    boolean has(long serial) {
        var below = ranges.floorEntry(serial);
        return below != null && serial <= below.getValue();
    }

    long last() {
        return ranges.isEmpty() ? 0 : ranges.lastEntry().getValue();
    }

    /** With a serial that it has not. */
    AuditSerialRanges with(long serial, long number) {
        TreeMap<Long, Long> next = new TreeMap<>(ranges);
        var below = next.floorEntry(serial);
        Long above = next.remove(serial + 1);
        next.put(
                below != null && below.getValue() == serial - 1 ? below.getKey() : serial,
                above == null ? serial : above);
        if (next.size() > MOST) {
            next.pollFirstEntry();
        }
        return new AuditSerialRanges(next, number);
    }

    /** How many serials below the highest are neither here nor there. */
    long lacking(AuditSerialRanges other) {
        TreeMap<Long, Long> both = new TreeMap<>(ranges);
        other.ranges.forEach((first, last) -> both.merge(first, last, Math::max));
        long lacking = 0;
        long reached = 0;
        for (var range : both.entrySet()) {
            lacking += Math.max(0, range.getKey() - reached - 1);
            reached = Math.max(reached, range.getValue());
        }
        return lacking;
    }
}
