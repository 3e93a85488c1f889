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
    /** After {@link #BURST} messages, one in so long; but for urgent ones. */
    static final Duration EVERY = Duration.ofMinutes(10);

    static final int BURST = 6;

    /** What comes back within so long after it was over has to stay away as long the next time. */
    static final Duration FLAPS = Duration.ofHours(2);

    private static final int MOST_DOUBLINGS = 5;

    /** Of what was told to be over, when that was, or when it was seen since. */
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

    /** These are wrong now. */
    void saw(List<AlertLine> wrong, Duration now) {
        restless.values().removeIf(at -> now.minus(at).compareTo(FLAPS) >= 0);
        wrong.forEach(notice -> restless.replace(notice.key(), now));
    }

    boolean flaps(String key) {
        return restless.containsKey(key);
    }

    /** There is nothing to tell. */
    void rest() {
        waitsSince = null;
    }

    /** There is something to tell: whether now. */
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

    /** It may work again: there is no need to wait. */
    void mended() {
        failures = 0;
        retryAt = Duration.ZERO;
    }
}
