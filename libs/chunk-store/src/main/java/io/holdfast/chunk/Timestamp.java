package io.holdfast.chunk;

import io.holdfast.standard.FormatException;

/**
 * A time of a file, exactly as Linux keeps it: also before 1970, and after 2262, where 64 bits of
 * nanoseconds end.
 *
 * @param seconds since 1970-01-01T00:00Z, rounded down
 * @param nanos of the second, 0 to 999,999,999
 */
public record Timestamp(long seconds, int nanos) implements Comparable<Timestamp> {
    private static final int NANOS_PER_SECOND = 1_000_000_000;

    public Timestamp {
        if (nanos < 0 || nanos >= NANOS_PER_SECOND) {
            throw new FormatException("time of a file", seconds + " s " + nanos + " ns", "0 to 999,999,999 ns");
        }
    }

    /** Converts nanoseconds since 1970, which may be negative. */
    public static Timestamp ofNanos(long nanos) {
        return new Timestamp(Math.floorDiv(nanos, NANOS_PER_SECOND), Math.floorMod(nanos, NANOS_PER_SECOND));
    }

    @Override
    public int compareTo(Timestamp other) {
        return seconds == other.seconds ? Integer.compare(nanos, other.nanos) : Long.compare(seconds, other.seconds);
    }

    /** Returns microseconds since 1970, rounded down and saturating on overflow. */
    public long micros() {
        long limit = Long.MAX_VALUE / 1_000_000 - 1;
        if (seconds > limit) {
            return Long.MAX_VALUE;
        }
        return seconds < -limit ? Long.MIN_VALUE : seconds * 1_000_000 + nanos / 1_000;
    }
}
