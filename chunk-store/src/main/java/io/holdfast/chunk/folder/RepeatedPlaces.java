package io.holdfast.chunk.folder;

import java.util.Map;
import java.util.TreeMap;

/** Where in the log the frames would stand that clients have sent and the store held; in memory. Thread-safe. */
final class RepeatedPlaces {
    /** Older places count as lying before all others. */
    static final int MOST = 16_384;

    /** By the number of a frame: the bytes that came before it. */
    private final TreeMap<Integer, Long> before = new TreeMap<>();

    private long forgotten;
    private long total;
    private long synced;

    /** @param place the number of the next frame that is new */
    synchronized void add(int place, int bytes) {
        total += bytes;
        before.put(before.isEmpty() ? place : Math.max(place, before.lastKey()), total);
        if (before.size() > MOST) {
            forgotten = before.pollFirstEntry().getValue();
        }
    }

    /** All bytes so far. */
    synchronized long total() {
        return total;
    }

    /** Says that a sync is over which began at this {@link #total}: new frames would be durable now. */
    synchronized void synced(long bytes) {
        synced = bytes;
    }

    /** The bytes that came before a frame, as far as they are {@link #synced}. */
    synchronized long before(int frame) {
        Map.Entry<Integer, Long> last = before.floorEntry(frame);
        return Math.min(synced, last == null ? forgotten : last.getValue());
    }
}
