package io.holdfast.agent.storage;

import java.time.Duration;

/**
 * The bounds of a storage service.
 *
 * @param sessions open sessions; one more is answered UNAVAILABLE
 * @param sessionIdle after which an unused session is closed and its pins go
 * @param putStreams streams of frames at once, each with one request of up to 8 MiB in memory
 * @param readStreams streams of reads at once
 * @param calls that are no streams at once
 * @param unsyncedBytes written and not yet acknowledged: of one client in all its streams, and of each stream of a
 *     node. More frames wait
 * @param clients that it takes to use all of this up: each has that part of the sessions, streams and
 *     calls, and at least one
 */
public record StorageLimits(
        int sessions,
        Duration sessionIdle,
        int putStreams,
        int readStreams,
        int calls,
        int unsyncedBytes,
        int clients) {
    /** For a storage process with a heap of 512 MiB. */
    public static final StorageLimits DEFAULT =
            new StorageLimits(256, Duration.ofMinutes(30), 32, 64, 256, 64 << 20, 4);

    /** The same with another {@code sessionIdle}. */
    public StorageLimits sessionIdle(Duration other) {
        return new StorageLimits(
                sessions, other, putStreams, readStreams, calls, unsyncedBytes, clients);
    }

    /** The part of one client. */
    int each(int all) {
        return Math.max(1, all / clients);
    }
}
