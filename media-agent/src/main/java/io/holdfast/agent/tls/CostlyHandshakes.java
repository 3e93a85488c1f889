package io.holdfast.agent.tls;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.SequencedMap;

/**
 * The processor time that one port gives to handshakes beyond what a usual one takes, while they have proven nothing: five seconds
 * at once, and then a tenth of a processor. It is measured, so it needs no list of what a library finds hard. While it is
 * used up, the addresses that use more are not read. Times are nanoseconds. For one thread.
 */
final class CostlyHandshakes {
    /** Some times what one takes in a process that is warm. */
    static final long USUAL = Duration.ofMillis(15).toNanos();

    static final long AT_ONCE = Duration.ofSeconds(5).toNanos();
    static final int SHARE = 10;

    private static final int ADDRESSES = 4096;

    /** With the one connection of each that may go on: it may be an honest one in a cold process. */
    private final SequencedMap<String, Long> shut = new LinkedHashMap<>();

    private long used;
    private long last;

    CostlyHandshakes(long now) {
        this.last = now;
    }

    /**
     * A handshake has taken so much more.
     *
     * @param connection a number that no other has
     */
    void charge(Source from, long connection, long nanos, long now) {
        recover(now);
        used = Math.min(used + nanos, 2 * AT_ONCE);
        if (used > AT_ONCE) {
            shut.putLast(from.address(), connection);
        }
        if (shut.size() > ADDRESSES) {
            shut.pollFirstEntry();
        }
    }

    /** A handshake that has taken so much in all was an honest one. */
    void forgive(Source from, long connection, long nanos) {
        used = Math.max(0, used - nanos);
        shut.remove(from.address(), connection);
    }

    boolean reads(Source from, long connection, long now) {
        recover(now);
        return shut.getOrDefault(from.address(), connection) == connection;
    }

    private void recover(long now) {
        used = Math.max(0, used - (now - last) / SHARE);
        last = now;
        if (used < AT_ONCE && !shut.isEmpty()) {
            shut.clear();
        }
    }
}
