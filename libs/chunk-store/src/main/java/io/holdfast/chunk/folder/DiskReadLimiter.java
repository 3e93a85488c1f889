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
    static final int ALL =
            Integer.getInteger(
                    "jdk.virtualThreadScheduler.parallelism",
                    Runtime.getRuntime().availableProcessors());

    private static final Semaphore FOR_DISKS = new Semaphore(Math.max(1, ALL / 2), true);

    private static final long SEEK_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private DiskReadLimiter() {}

    /**
     * Lets other virtual threads have the carrier, after a look into mapped memory that took so long that it has waited for a disk.
     * Most such looks wait for none, and must not queue behind reads.
     */
    static void giveWayAfter(long nanos) {
        if (nanos >= SEEK_NANOS && Thread.currentThread().isVirtual()) {
            // Parks: after a yield, the readers of one carrier could go on taking turns.
            LockSupport.parkNanos(SEEK_NANOS / 10);
        }
    }

    /** Waits for a disk, and for nothing else. */
    interface Read {
        void run() throws IOException;
    }

    static void lendTo(Read read) throws IOException {
        if (!Thread.currentThread().isVirtual()) {
            read.run();
            return;
        }
        FOR_DISKS.acquireUninterruptibly();
        try {
            read.run();
        } finally {
            FOR_DISKS.release();
        }
    }
}
