package io.holdfast.chunk.folder;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * For benchmarks on one machine, where all stores share a disk: with {@code -Dholdfast.fault.disk=BYTES} the packs of this process
 * take so many bytes a second. As with a real one, a write returns at once, and an fsync waits for all before it. Thread-safe.
 */
final class SlowDisk {
    static final SlowDisk OF_PROCESS = new SlowDisk(Long.getLong("holdfast.fault.disk", 0));

    private final long bytesPerSecond;
    private long idleAt = System.nanoTime();

    private SlowDisk(long bytesPerSecond) {
        this.bytesPerSecond = bytesPerSecond;
    }

    void wrote(int bytes) {
        if (bytesPerSecond > 0) {
            synchronized (this) {
                idleAt = busyUntil() + TimeUnit.SECONDS.toNanos(bytes) / bytesPerSecond;
            }
        }
    }

    void sync() {
        if (bytesPerSecond > 0) {
            long until = busyUntil();
            for (long left; (left = until - System.nanoTime()) > 0; ) {
                LockSupport.parkNanos(left);
            }
        }
    }

    private synchronized long busyUntil() {
        long now = System.nanoTime();
        return idleAt - now > 0 ? idleAt : now;
    }
}
