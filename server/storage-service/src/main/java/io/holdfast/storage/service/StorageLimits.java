package io.holdfast.storage.service;

import io.holdfast.storage.service.ClientBudget.Kind;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * A storage service's limit for each resource {@link Kind}.
 *
 * @param sessions open sessions; one more is answered UNAVAILABLE
 * @param sessionIdle after which an unused session is closed and its pins go
 * @param putStreams streams of frames at once, each with one request of up to 8 MiB in memory
 * @param readStreams streams of reads at once
 * @param calls that are no streams at once
 * @param unsyncedBytes written and not yet acknowledged; more frames wait
 * @param memoryBytes of heap, for what sessions know of the store
 * @param clients how many it takes to use all of a resource: each may have that part
 */
public record StorageLimits(
        int sessions,
        Duration sessionIdle,
        int putStreams,
        int readStreams,
        int calls,
        long unsyncedBytes,
        long memoryBytes,
        int clients) {
    /** For a storage process with a heap of 512 MiB. */
    public static final StorageLimits DEFAULT =
            new StorageLimits(
                    256,
                    Duration.ofMinutes(30),
                    32,
                    64,
                    256,
                    256 << 20,
                    Runtime.getRuntime().maxMemory() / 2,
                    4);

    /** The server time that a client may use in one go. */
    private static final long BURST_NANOS = TimeUnit.MINUTES.toNanos(5);

    /** The same with another {@code sessionIdle}. */
    public StorageLimits sessionIdle(Duration other) {
        return new StorageLimits(
                sessions,
                other,
                putStreams,
                readStreams,
                calls,
                unsyncedBytes,
                memoryBytes,
                clients);
    }

    long total(Kind resource) {
        return switch (resource) {
            case SESSIONS -> sessions;
            case WRITE_STREAMS -> putStreams;
            case READ_STREAMS -> readStreams;
            case CALLS -> calls;
            case MEMORY -> memoryBytes;
            case UNSYNCED_BYTES -> unsyncedBytes;
            case SERVER_TIME -> clients * BURST_NANOS;
            case STORED_BYTES, INDEX_ENTRIES ->
                    throw new IllegalArgumentException(resource + " has no fixed limit");
        };
    }

    long perClient(Kind resource) {
        return Math.max(1, total(resource) / clients);
    }
}
