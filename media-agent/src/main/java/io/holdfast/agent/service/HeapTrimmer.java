package io.holdfast.agent.service;

import io.holdfast.common.Retry;
import java.time.Duration;

/**
 * Keeps the agent's heap small. The serial collector lets garbage fill the old generation up to {@code -Xmx}, and releases
 * memory only after a full collection. {@code agent.options} sets how much is released.
 */
final class HeapTrimmer {
    private static final Duration INTERVAL = Duration.ofMillis(250);
    private static final long MIN_GROWTH_BYTES = 12 << 20;

    /** The agent counts as idle if it allocates less than this between two checks. */
    private static final long IDLE_THRESHOLD_BYTES = 256 << 10;

    /** The number of consecutive idle checks (five seconds) that triggers a collection. */
    static final int IDLE_CHECKS = 20;

    /** Fewer busy checks in a row are a continuous job's state, after which a collection would free nothing. */
    private static final int WORK_CHECKS = 3;

    private long sizeAfterCollection;
    private long lastUsedBytes;
    private int idleChecks;
    private int busyChecks;
    private boolean hasWorked = true;

    HeapTrimmer(long size, long used) {
        recordCollection(size, used);
    }

    /** Trims this process's heap from now on, in a daemon thread. */
    static void start() {
        Thread.ofPlatform().daemon().name("heap-trimmer").start(HeapTrimmer::run);
    }

    private static void run() {
        Runtime heap = Runtime.getRuntime();
        HeapTrimmer trimmer = new HeapTrimmer(heap.totalMemory(), usedBytes(heap));
        while (Retry.trySleep(INTERVAL)) {
            if (trimmer.shouldCollect(heap.totalMemory(), usedBytes(heap))) {
                System.gc();
                trimmer.recordCollection(heap.totalMemory(), usedBytes(heap));
            }
        }
    }

    private static long usedBytes(Runtime heap) {
        return heap.totalMemory() - heap.freeMemory();
    }

    /** Whether to collect now: the heap has grown by a quarter, or the work has just ended. */
    boolean shouldCollect(long size, long used) {
        boolean idle = used >= lastUsedBytes && used - lastUsedBytes < IDLE_THRESHOLD_BYTES;
        idleChecks = idle ? Math.min(idleChecks + 1, IDLE_CHECKS + 1) : 0;
        lastUsedBytes = used;
        busyChecks = idle ? 0 : Math.min(busyChecks + 1, WORK_CHECKS);
        hasWorked |= busyChecks == WORK_CHECKS || size > sizeAfterCollection;
        if (hasWorked && idleChecks == IDLE_CHECKS) {
            hasWorked = false;
            return true;
        }
        return size - sizeAfterCollection >= Math.max(MIN_GROWTH_BYTES, sizeAfterCollection / 4);
    }

    void recordCollection(long size, long used) {
        sizeAfterCollection = size;
        lastUsedBytes = used;
    }
}
