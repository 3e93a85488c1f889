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
    static final Duration REFILL_INTERVAL = Duration.ofMinutes(10);

    static final int BURST = 6;

    /** A problem that recurs within this time of being resolved must stay away this long to be reported as resolved again. */
    static final Duration FLAP_WINDOW = Duration.ofHours(2);

    private static final int MAX_BACKOFF_DOUBLINGS = 5;

    /** By key, when a problem was reported as resolved, or when it was last seen since. */
    private final Map<String, Duration> recentlyResolved = new HashMap<>();

    private @Nullable Duration pendingSince;
    private long nowNanos;
    private final Bucket tokenBucket = TokenBucketFactory.newFullBucket(BURST, REFILL_INTERVAL, () -> nowNanos);
    private Duration retryAt = Duration.ZERO;
    private int failures;
    private final Duration initialRetryDelay;

    AlertRateLimiter(Duration initialRetryDelay) {
        this.initialRetryDelay = initialRetryDelay;
    }

    /** Updates flap detection with the current problems. */
    void observe(List<AlertLine> problems, Duration now) {
        recentlyResolved.values().removeIf(at -> now.minus(at).compareTo(FLAP_WINDOW) >= 0);
        problems.forEach(notice -> recentlyResolved.replace(notice.key(), now));
    }

    boolean isFlapping(String key) {
        return recentlyResolved.containsKey(key);
    }

    /** Resets the gathering delay, because there is nothing to send. */
    void clearPending() {
        pendingSince = null;
    }

    /** Whether a pending message may be sent now. The first call starts the gathering delay. */
    boolean isDue(Duration gatherDelay, boolean urgent, Duration now) {
        nowNanos = now.toNanos();
        if (pendingSince == null) {
            pendingSince = now;
        }
        return now.minus(pendingSince).compareTo(gatherDelay) >= 0
                && now.compareTo(retryAt) >= 0
                && (urgent || tokenBucket.getAvailableTokens() > 0);
    }

    void recordSent(AlertMessage message, Duration now) {
        // Cluster problems are reported each time: no client causes them, and the second may be
        // the real one.
        message.resolved().stream().filter(n -> !n.isUrgent()).forEach(n -> recentlyResolved.put(n.key(), now));
        nowNanos = now.toNanos();
        tokenBucket.tryConsumeAsMuchAsPossible(1);
        pendingSince = null;
        resetBackoff();
    }

    void recordFailure(Duration now) {
        retryAt = now.plus(initialRetryDelay.multipliedBy(1L << failures));
        failures = Math.min(failures + 1, MAX_BACKOFF_DOUBLINGS);
    }

    void resetBackoff() {
        failures = 0;
        retryAt = Duration.ZERO;
    }
}
