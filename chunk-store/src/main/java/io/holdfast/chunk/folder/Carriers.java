package io.holdfast.chunk.folder;

import java.io.IOException;
import java.util.concurrent.Semaphore;

/**
 * Leaves half of the carriers of virtual threads free of reads from packs. A virtual thread keeps its carrier while it waits for a disk.
 * With all of them taken, a node's lease, API and jobs would stand still, while Raft's own threads keep another site from taking
 * over. Who waits here keeps no carrier, and is served in the order of coming. Thread-safe.
 */
final class Carriers {
    static final int ALL =
            Integer.getInteger(
                    "jdk.virtualThreadScheduler.parallelism",
                    Runtime.getRuntime().availableProcessors());

    private static final Semaphore FOR_DISKS = new Semaphore(Math.max(1, ALL / 2), true);

    private Carriers() {}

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
