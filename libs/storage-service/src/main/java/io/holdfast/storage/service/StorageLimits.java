package io.holdfast.storage.service;

import io.holdfast.standard.PoolMap;
import io.holdfast.storage.service.ClientBudget.Kind;
import io.holdfast.transport.wire.WireCodec;
import java.time.Duration;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;

/**
 * A storage service's limit for each resource {@link Kind}.
 *
 * @param streams concurrent backups that the leader may run here
 * @param sessions open sessions; further ones get UNAVAILABLE
 * @param sessionIdle the time after which an unused session is closed and its pins are released
 * @param putStreams concurrent uploads without grants, each with up to 8 MiB in memory
 * @param readStreams concurrent read streams
 * @param calls concurrent unary calls
 * @param unsyncedBytes written but unacknowledged bytes; further frames wait
 * @param memoryBytes heap for the sessions' sets of visible frames
 * @param clients one client may use {@code 1 / clients} of each resource
 */
public record StorageLimits(
        int streams,
        int sessions,
        Duration sessionIdle,
        int putStreams,
        int readStreams,
        int calls,
        long unsyncedBytes,
        long memoryBytes,
        int clients) {
    /** Covers a stream's connection, session and job, and its share of {@link #grantBytes}. */
    private static final long HEAP_BYTES_PER_STREAM = 4_000_000;

    private static final int STREAMS_PER_CORE = 256;

    /** The most sessions and calls of one client, however large the storage is. */
    private static final int MAX_PER_CLIENT = 64;

    /** Sized for the heap and cores of this process. */
    public static final StorageLimits DEFAULT = of(OptionalInt.empty(), Duration.ofMinutes(30));

    /** The burst allowance of a client's rate limit on storage server processing time. */
    private static final long BURST_NANOS = TimeUnit.MINUTES.toNanos(5);

    /** @param configuredStreams empty to derive the number from the heap and cores */
    public static StorageLimits of(OptionalInt configuredStreams, Duration sessionIdle) {
        long heap = Runtime.getRuntime().maxMemory();
        int fitting = streamsFor(heap, Runtime.getRuntime().availableProcessors());
        int streams = configuredStreams.orElse(fitting);
        // Each backup of a pool has a session at every member, and leaves one behind when it is cut
        // off.
        int sessions = 2 * PoolMap.MAX_MEMBERS * Math.max(streams, fitting);
        return new StorageLimits(
                streams, sessions, sessionIdle, 32, Math.max(64, streams / 2), sessions, 256 << 20, heap / 2, 4);
    }

    static int streamsFor(long heapBytes, int cores) {
        return Math.clamp(heapBytes / HEAP_BYTES_PER_STREAM, 16, cores * STREAMS_PER_CORE);
    }

    /** Returns the limit on the total size of outstanding upload grants. */
    int grantBytes() {
        return Math.clamp(memoryBytes / 2, 2 * WireCodec.MAX_MESSAGE_BYTES, Integer.MAX_VALUE);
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
            case STORED_BYTES, INDEX_ENTRIES -> throw new IllegalArgumentException(resource + " has no fixed limit");
        };
    }

    long perClient(Kind resource) {
        long part = Math.max(1, total(resource) / clients);
        return resource == Kind.SESSIONS || resource == Kind.CALLS ? Math.min(MAX_PER_CLIENT, part) : part;
    }
}
