package io.holdfast.common;

import io.github.bucket4j.Bucket;
import io.github.bucket4j.TimeMeter;
import java.time.Duration;
import java.util.function.LongSupplier;

/** Creates Bucket4j token buckets on a monotonic clock. */
public final class TokenBucketFactory {
    private TokenBucketFactory() {}

    /** Returns a full, thread-safe bucket that gains one token in each {@code interval}. */
    public static Bucket newFullBucket(long capacity, Duration interval, LongSupplier nanoClock) {
        return Bucket.builder()
                .addLimit(limit -> limit.capacity(capacity).refillGreedy(1, interval))
                .withCustomTimePrecision(new Meter(nanoClock))
                .build();
    }

    private record Meter(LongSupplier nanoClock) implements TimeMeter {
        @Override
        public long currentTimeNanos() {
            return nanoClock.getAsLong();
        }

        @Override
        public boolean isWallClockBased() {
            return false;
        }
    }
}
