package io.holdfast.chunk.folder;

import java.io.IOException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Limits concurrent pack reads to half of the carrier threads of virtual threads. Disk I/O pins a carrier. With all carriers
 * pinned, the node's lease, API and jobs would stall while Raft's own threads still prevent a failover. Waiters release their
 * carrier and are served in FIFO order. Thread-safe.
 */
final class DiskReadLimiter {
    static final int CARRIER_THREADS = Integer.getInteger(
            "jdk.virtualThreadScheduler.parallelism", Runtime.getRuntime().availableProcessors());

    private static final Semaphore READ_PERMITS = new Semaphore(Math.max(1, CARRIER_THREADS / 2), true);

    private static final long SEEK_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private DiskReadLimiter() {}

    /**
     * Releases the carrier thread if an access to mapped memory was slow enough to have hit the disk. Most accesses do not, and
     * must not queue behind pack reads.
     */
    static void yieldIfSlow(long elapsedNanos) {
        if (elapsedNanos >= SEEK_NANOS && Thread.currentThread().isVirtual()) {
            // Park rather than yield: readers on one carrier could keep yielding only to each
            // other.
            LockSupport.parkNanos(SEEK_NANOS / 10);
        }
    }

    /** An operation that blocks only on disk I/O. */
    interface Read {
        void run() throws IOException;
    }

    static void runWithPermit(Read read) throws IOException {
        if (!Thread.currentThread().isVirtual()) {
            read.run();
            return;
        }
        READ_PERMITS.acquireUninterruptibly();
        try {
            read.run();
        } finally {
            READ_PERMITS.release();
        }
    }
}
