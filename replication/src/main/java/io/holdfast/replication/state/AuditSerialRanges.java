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
    private static final int MAX_RANGES = 50;

    static final AuditSerialRanges NONE = new AuditSerialRanges(Collections.emptyNavigableMap(), 0);

    boolean contains(long serial) {
        var below = ranges.floorEntry(serial);
        return below != null && serial <= below.getValue();
    }

    long last() {
        return ranges.isEmpty() ? 0 : ranges.lastEntry().getValue();
    }

    /** Returns a copy with a serial added, which must not be present yet. */
    AuditSerialRanges with(long serial, long entryNumber) {
        TreeMap<Long, Long> next = new TreeMap<>(ranges);
        var below = next.floorEntry(serial);
        Long above = next.remove(serial + 1);
        next.put(
                below != null && below.getValue() == serial - 1 ? below.getKey() : serial,
                above == null ? serial : above);
        if (next.size() > MAX_RANGES) {
            next.pollFirstEntry();
        }
        return new AuditSerialRanges(next, entryNumber);
    }

    /** Counts the serials below the highest that are in neither this set nor {@code other}. */
    long countMissing(AuditSerialRanges other) {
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
