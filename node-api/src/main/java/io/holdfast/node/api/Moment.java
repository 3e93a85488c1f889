package io.holdfast.node.api;

import io.holdfast.standard.Micros;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;

/**
 * A point in time by the leader's clock, as text and as a number.
 *
 * @param iso UTC, always with six decimals: {@code 2026-11-21T23:41:45.000001Z}
 * @param micros microseconds since the epoch of 1970
 */
public record Moment(String iso, long micros) {
    private static final DateTimeFormatter ISO_FORMAT = DateTimeFormatter.ofPattern(
                    "uuuu-MM-dd'T'HH:mm:ss.SSSSSS'Z'", Locale.ROOT)
            .withZone(ZoneOffset.UTC);

    /** The maximum clock skew between nodes; beyond it, signatures are rejected. */
    private static final long MAX_CLOCK_SKEW_MICROS = 5 * 60 * 1_000_000L;

    public static Moment of(long micros) {
        return new Moment(ISO_FORMAT.format(Micros.toInstant(micros)), micros);
    }

    public static Moment at(Instant instant) {
        return of(Micros.of(instant));
    }

    /**
     * Whether a timestamp is in the future, because a clock was wrong when it was written. Callers must not schedule from it, or
     * nothing would happen until then.
     */
    public static boolean isToCome(long micros, long nowMicros) {
        return micros > nowMicros + MAX_CLOCK_SKEW_MICROS;
    }

    @Override
    public String toString() {
        return iso;
    }

    public Instant toInstant() {
        return Micros.toInstant(micros);
    }
}
