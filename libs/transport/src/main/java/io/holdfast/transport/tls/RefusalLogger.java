package io.holdfast.transport.tls;

import io.github.bucket4j.Bucket;
import io.holdfast.common.LogSanitizer;
import io.holdfast.common.TokenBucketFactory;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.slf4j.Logger;

/**
 * Logs refused peers at a limited rate, so that outsiders cannot fill a disk. Suppressed entries are counted and reported in the
 * next line. Thread-safe.
 */
final class RefusalLogger {
    /** Lines are truncated because they include text from unauthenticated peers. */
    static final int MAX_CHARS = 500;

    private static final int BURST = 20;

    private final Logger log;
    private final Bucket rateLimit;
    private final AtomicLong suppressed = new AtomicLong();

    RefusalLogger(Logger log, LongSupplier nanoClock) {
        this.log = log;
        this.rateLimit = TokenBucketFactory.newFullBucket(BURST, Duration.ofSeconds(1), nanoClock);
    }

    void warn(String line) {
        if (!rateLimit.tryConsume(1)) {
            suppressed.incrementAndGet();
            return;
        }
        long before = suppressed.getAndSet(0);
        log.warn("{}{}", LogSanitizer.of(line, MAX_CHARS), before == 0 ? "" : " (and " + before + " more before it)");
    }
}
