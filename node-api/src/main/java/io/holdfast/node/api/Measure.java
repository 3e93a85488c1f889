package io.holdfast.node.api;

import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A measured time against its objective: the data lost against an RPO, or the time taken against an RTO.
 *
 * @param seconds absent when unknown
 * @param atMost whether the true time may be shorter
 * @param targetSeconds absent without an objective
 */
public record Measure(
        @Nullable Double seconds, boolean atMost, @Nullable Long targetSeconds, Verdict verdict) {
    public static final Comparator<Measure> WORST_FIRST = Comparator.comparing(Measure::verdict)
            .thenComparing(Measure::seconds, Comparator.nullsFirst(Comparator.reverseOrder()));

    /** How a time compares with its objective; the worst first. */
    public enum Verdict {
        MISSED,
        UNKNOWN,
        MET,
        NO_TARGET
    }

    public static Measure of(Optional<Double> seconds, Optional<Duration> target) {
        return of(seconds, false, target);
    }

    /** An upper bound proves that a target is met, but never that it is missed. */
    public static Measure of(Optional<Double> seconds, boolean atMost, Optional<Duration> target) {
        Verdict verdict = target.map(limit -> seconds.map(time ->
                                time <= limit.toSeconds() ? Verdict.MET : atMost ? Verdict.UNKNOWN : Verdict.MISSED)
                        .orElse(Verdict.UNKNOWN))
                .orElse(Verdict.NO_TARGET);
        return new Measure(
                seconds.orElse(null), atMost, target.map(Duration::toSeconds).orElse(null), verdict);
    }

    /** The seconds from one time to another, to the millisecond; 0 if the second is the earlier one. */
    public static double secondsBetween(long fromMicros, long untilMicros) {
        return Math.round(Math.max(0, untilMicros - fromMicros) / 1e3) / 1e3;
    }
}
