package io.holdfast.replication.state;

import java.util.Collections;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The ranges of one source's serial numbers that are in the audit log. Normally there is one range.
 *
 * @param ranges maps the first serial of each range to its last, inclusive; ranges are never adjacent
 * @param newest the number of the latest audit entry from this source
 */
record AuditSerialRanges(NavigableMap<Long, Long> ranges, long newest) {
    /** Above this count, the lowest range is dropped. */
    private static final int MOST = 50;

    static final AuditSerialRanges NONE = new AuditSerialRanges(Collections.emptyNavigableMap(), 0);

    boolean has(long serial) {
        var below = ranges.floorEntry(serial);
        return below != null && serial <= below.getValue();
    }

    long last() {
        return ranges.isEmpty() ? 0 : ranges.lastEntry().getValue();
    }

    /** Returns a copy with a serial added, which must not be present yet. */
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

    /** Counts the serials below the highest that are in neither this set nor {@code other}. */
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
