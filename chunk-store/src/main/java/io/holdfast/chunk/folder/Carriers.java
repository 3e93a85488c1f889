package io.holdfast.chunk.folder;

import io.holdfast.chunk.StoreException;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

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

    private static final Executor ASIDE =
            Executors.newCachedThreadPool(
                    Thread.ofPlatform().daemon().name("chunk-read").factory());

    private static final long SEEK_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private Carriers() {}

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

    /**
     * Reads on a thread of its own, which costs some microseconds. It takes no place from others, so no other read shows by its time
     * that this one has waited for a disk. Whoever calls this bounds how many do so at once.
     */
    static byte[] aside(PackHome.Checked read) throws StoreException {
        if (!Thread.currentThread().isVirtual()) {
            return read.read();
        }
        CompletableFuture<byte[]> frame = new CompletableFuture<>();
        ASIDE.execute(() -> {
            try {
                frame.complete(read.read());
            } catch (StoreException | RuntimeException | Error e) {
                frame.completeExceptionally(e);
            }
        });
        try {
            return frame.join();
        } catch (CompletionException e) {
            switch (e.getCause()) {
                case StoreException refused -> throw refused;
                case RuntimeException unchecked -> throw unchecked;
                case Error error -> throw error;
                case null, default -> throw e;
            }
        }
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
