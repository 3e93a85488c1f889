package io.holdfast.agent.piece;

import java.util.function.LongSupplier;

/**
 * Aborts a job that reads a piece before it exhausts the heap and kills the agent or child process. Each of the job's structures is
 * bounded, but a crafted piece can fill all of them at once with oversized entries, so this measures actual heap use. Thread-safe.
 */
public final class HeapGuard {
    /** The guard for this JVM's heap. */
    public static final HeapGuard HEAP = new HeapGuard(
            Runtime.getRuntime().maxMemory(),
            () -> Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory(),
            System::gc);

    private final long maxHeapBytes;
    private final LongSupplier usedBytes;
    private final Runnable garbageCollector;

    /** @param usedBytes the heap in use, including garbage */
    HeapGuard(long maxHeapBytes, LongSupplier usedBytes, Runnable garbageCollector) {
        this.maxHeapBytes = maxHeapBytes;
        this.usedBytes = usedBytes;
        this.garbageCollector = garbageCollector;
    }

    /**
     * Checks that {@code bytes} more fit within 80% of the heap; the rest is headroom for other threads. If that needs a
     * garbage collection, they must fit within 70%, so that collections are at least 10% of the heap apart.
     *
     * @throws JobFailed if they do not fit
     */
    public void require(long bytes) throws JobFailed {
        if (fits(bytes, 8)) {
            return;
        }
        synchronized (this) {
            if (fits(bytes, 8)) {
                return;
            }
            garbageCollector.run();
            if (!fits(bytes, 7)) {
                throw new JobFailed(
                        ("This backup takes more memory than the agent can spare of its %d MiB; whatever was written stays. Name a part of it, or wait until the agent's other job has ended."
                                        + " Give the agent more memory (-Xmx) only if you trust the backup: a compromised client can make one that fills any heap")
                                .formatted(maxHeapBytes >> 20));
            }
        }
    }

    /**
     * Returns the bytes left below 13/16 of the heap, possibly negative. The rest is reserved for manifest nodes in flight.
     *
     * @param wantedBytes a garbage collection runs first if fewer bytes are left
     */
    public synchronized long spare(long wantedBytes) {
        long limit = maxHeapBytes / 16 * 13;
        if (limit - usedBytes.getAsLong() < wantedBytes) {
            garbageCollector.run();
        }
        return limit - usedBytes.getAsLong();
    }

    private boolean fits(long bytes, int tenths) {
        return usedBytes.getAsLong() + bytes <= maxHeapBytes / 10 * tenths;
    }
}
