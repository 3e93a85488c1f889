package io.holdfast.agent.service;

import java.time.Duration;

/**
 * Keeps the agent's heap near what it needs. The serial collector lets garbage fill the old generation up to {@code -Xmx} before it
 * collects there, and gives memory back only after such a collection. {@code agent.options} says how much.
 */
final class HeapTrimmer {
    private static final Duration INTERVAL = Duration.ofMillis(250);
    private static final long LEAST_GROWTH = 12 << 20;

    /** Less allocation than this between two checks is no job. */
    private static final long IDLE_BYTES = 256 << 10;

    /** Five seconds. */
    static final int IDLE_CHECKS = 20;

    private long sizeAfterCollection;
    private long lastUsed;
    private int idleChecks;

    HeapTrimmer(long size, long used) {
        collected(size, used);
    }

    /** Trims this process's heap from now on, in a daemon thread. */
    static void start() {
        Thread.ofPlatform().daemon().name("heap-trimmer").start(HeapTrimmer::run);
    }

    private static void run() {
        Runtime heap = Runtime.getRuntime();
        HeapTrimmer trimmer = new HeapTrimmer(heap.totalMemory(), used(heap));
        try {
            while (true) {
                Thread.sleep(INTERVAL);
                if (trimmer.isDue(heap.totalMemory(), used(heap))) {
                    System.gc();
                    trimmer.collected(heap.totalMemory(), used(heap));
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static long used(Runtime heap) {
        return heap.totalMemory() - heap.freeMemory();
    }

    /** Whether to collect now: the heap has grown by a quarter, or the work has just ended. */
    boolean isDue(long size, long used) {
        boolean idle = used >= lastUsed && used - lastUsed < IDLE_BYTES;
        idleChecks = idle ? Math.min(idleChecks + 1, IDLE_CHECKS + 1) : 0;
        lastUsed = used;
        return idleChecks == IDLE_CHECKS
                || size - sizeAfterCollection >= Math.max(LEAST_GROWTH, sizeAfterCollection / 4);
    }

    void collected(long size, long used) {
        sizeAfterCollection = size;
        lastUsed = used;
    }
}
