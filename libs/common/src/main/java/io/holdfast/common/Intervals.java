package io.holdfast.common;

import java.time.Duration;
import java.time.Instant;

/** Decides when periodic work is due by the wall clock. */
public final class Intervals {
    private Intervals() {}

    /** Also true if the clock was set back by that much, so that the work does not wait for it to catch up. */
    public static boolean hasElapsed(Duration interval, Instant since, Instant now) {
        return Duration.between(since, now).abs().compareTo(interval) >= 0;
    }
}
