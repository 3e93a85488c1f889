package io.holdfast.web.http;

import com.google.common.cache.CacheBuilder;
import io.holdfast.node.client.RestClient;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;

/** Limits the large request bodies that each user sends to one server: each is in the heap several times. Thread-safe. */
public final class RequestBodyLimiter {
    public static final int MAX_BODY_BYTES = RestClient.MAX_BODY_BYTES;

    /** Bodies up to this size do not count towards the limit. */
    public static final int SMALL_BODY_BYTES = 8 << 10;

    public static final int MAX_BYTES_PER_MINUTE = 8 << 20;

    private final Map<String, AtomicLong> bytesByUser = CacheBuilder.newBuilder()
            .expireAfterWrite(Duration.ofMinutes(1))
            .<String, AtomicLong>build()
            .asMap();

    /** Charges a body to the user's budget for this minute, and returns whether it may be read. */
    public boolean tryAcquire(String user, long bytes) {
        if (bytes <= SMALL_BODY_BYTES) {
            return true;
        }
        AtomicLong first = new AtomicLong();
        return Objects.requireNonNullElse(bytesByUser.putIfAbsent(user, first), first)
                        .addAndGet(Math.min(bytes, MAX_BODY_BYTES))
                <= MAX_BYTES_PER_MINUTE;
    }
}
