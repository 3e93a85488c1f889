package io.holdfast.web.http;

import com.google.common.cache.CacheBuilder;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;

/** Limits the large request bodies that each user sends to one server: each is in the heap several times. Thread-safe. */
public final class RequestBodyLimiter {
    public static final int LARGEST = 1 << 20;

    /** Bodies up to this size do not count towards the limit. */
    public static final int SMALL = 8 << 10;

    public static final int BYTES_A_MINUTE = 8 << 20;

    private final Map<String, AtomicLong> sent =
            CacheBuilder.newBuilder()
                    .expireAfterWrite(Duration.ofMinutes(1))
                    .<String, AtomicLong>build()
                    .asMap();

    /** Charges a body to the user's budget for this minute, and returns whether it may be read. */
    public boolean take(String person, long bytes) {
        if (bytes <= SMALL) {
            return true;
        }
        AtomicLong first = new AtomicLong();
        return Objects.requireNonNullElse(sent.putIfAbsent(person, first), first)
                        .addAndGet(Math.min(bytes, LARGEST))
                <= BYTES_A_MINUTE;
    }
}
