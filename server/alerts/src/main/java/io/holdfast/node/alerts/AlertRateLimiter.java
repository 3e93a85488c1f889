package io.holdfast.node.alerts;

import io.github.bucket4j.Bucket;
import io.holdfast.common.TokenBucketFactory;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Limits how often one alert sends. Pure: times are given, as spans since any fixed moment. Not thread-safe. */
final class AlertRateLimiter {
    /** After a burst of {@link #BURST} messages, one is allowed per interval. Urgent messages are exempt. */
    static final Duration EVERY = Duration.ofMinutes(10);

    static final int BURST = 6;

    /** A problem that recurs within this time of being resolved must stay away this long to be reported as resolved again. */
    static final Duration FLAPS = Duration.ofHours(2);

    private static final int MOST_DOUBLINGS = 5;

    /** By key, when a problem was reported as resolved, or when it was last seen since. */
    private final Map<String, Duration> restless = new HashMap<>();

    private @Nullable Duration waitsSince;
    private long nowNanos;
    private final Bucket messages = TokenBucketFactory.full(BURST, EVERY, () -> nowNanos);
    private Duration retryAt = Duration.ZERO;
    private int failures;
    private final Duration firstRetry;

    AlertRateLimiter(Duration firstRetry) {
        this.firstRetry = firstRetry;
    }

    /** Updates flap detection with the current problems. */
    void saw(List<AlertLine> wrong, Duration now) {
        restless.values().removeIf(at -> now.minus(at).compareTo(FLAPS) >= 0);
        wrong.forEach(notice -> restless.replace(notice.key(), now));
    }

    boolean flaps(String key) {
        return restless.containsKey(key);
    }

    /** Resets the gathering delay, because there is nothing to send. */
    void rest() {
        waitsSince = null;
    }

    /** Whether a pending message may be sent now. The first call starts the gathering delay. */
    boolean isDue(Duration gather, boolean urgent, Duration now) {
        nowNanos = now.toNanos();
        if (waitsSince == null) {
            waitsSince = now;
        }
        return now.minus(waitsSince).compareTo(gather) >= 0
                && now.compareTo(retryAt) >= 0
                && (urgent || messages.getAvailableTokens() > 0);
    }

    void sent(AlertMessage message, Duration now) {
        // Cluster problems are reported each time: no client causes them, and the second may be
        // the real one.
        message.over().stream().filter(n -> !n.isUrgent()).forEach(n -> restless.put(n.key(), now));
        nowNanos = now.toNanos();
        messages.tryConsumeAsMuchAsPossible(1);
        waitsSince = null;
        mended();
    }

    void failed(Duration now) {
        retryAt = now.plus(firstRetry.multipliedBy(1L << failures));
        failures = Math.min(failures + 1, MOST_DOUBLINGS);
    }

    void mended() {
        failures = 0;
        retryAt = Duration.ZERO;
    }
}
