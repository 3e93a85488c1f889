package io.holdfast.storage.service;

import com.google.common.primitives.Longs;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;

/** A sum over a sliding window of days. Times are nanoseconds since 1970. Not thread-safe. */
final class SlidingDailySum {
    /** Covers the nine days it takes to delete a flood of data, plus time to notice it. */
    static final int DAYS = 14;

    private static final long DAY_NANOS = TimeUnit.DAYS.toNanos(1);

    /** Today's count, then that of each day before. */
    private final long[] dailyCounts = new long[DAYS];

    private long dayStartNanos;

    SlidingDailySum(long now) {
        this.dayStartNanos = now;
    }

    /** Restores a {@link #snapshot}; extra elements are ignored. */
    SlidingDailySum(long now, long[] saved) {
        this(Math.min(now, saved[0]));
        System.arraycopy(saved, 1, dailyCounts, 0, DAYS);
    }

    /** Returns the start of the current day, followed by the daily counts. */
    long[] snapshot() {
        return Longs.concat(new long[] {dayStartNanos}, dailyCounts);
    }

    /** Adds to today's count. */
    void add(long now, long amount) {
        advance(now);
        dailyCounts[0] += amount;
    }

    /** Sums the last {@code dayCount} days, including today. */
    long sum(long now, int dayCount) {
        advance(now);
        return Arrays.stream(dailyCounts, 0, dayCount).sum();
    }

    private void advance(long now) {
        long passed = (now - dayStartNanos) / DAY_NANOS;
        if (passed > 0) {
            int gone = (int) Math.min(passed, DAYS);
            System.arraycopy(dailyCounts, 0, dailyCounts, gone, DAYS - gone);
            Arrays.fill(dailyCounts, 0, gone, 0);
            dayStartNanos += passed * DAY_NANOS;
        }
    }
}
