package io.holdfast.chunk.folder;

import io.holdfast.chunk.gc.CollectableStore;
import java.util.concurrent.atomic.AtomicLong;

/** Counts the steps of one mark or sweep at a time. One thread counts; any may read. */
final class GcProgressCounter {
    private final AtomicLong done = new AtomicLong();
    private volatile long total;

    /** @param totalSteps 0 if unknown */
    void reset(long totalSteps) {
        done.set(0);
        total = totalSteps;
    }

    void step() {
        done.lazySet(done.get() + 1);
    }

    CollectableStore.GcProgress snapshot() {
        long all = total;
        return new CollectableStore.GcProgress(Math.min(done.get(), all), all);
    }
}
