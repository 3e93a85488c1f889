package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobThreadJoiner;
import org.jspecify.annotations.Nullable;

/**
 * Flushes the target's file system in the background during a large restore. Linux would keep gigabytes in memory for half a minute,
 * and the final sync would wait for all of them with idle processors. Thread-safe.
 */
final class EarlyWriteback implements AutoCloseable {
    private static final long EVERY_BYTES = 128L << 20;
    private static final byte[] HERE = {'.'};

    private long unsyncedBytes;
    private @Nullable Thread syncing;

    /** @param target descriptor of the restore's target, open until {@link #close} */
    synchronized void wrote(int target, long bytes) {
        unsyncedBytes += bytes;
        if (unsyncedBytes >= EVERY_BYTES && (syncing == null || !syncing.isAlive())) {
            unsyncedBytes = 0;
            syncing = Thread.ofPlatform().daemon().name("writeback").start(() -> sync(target));
        }
    }

    /** Uses a separate descriptor: the kernel reports a write error once per descriptor, and the final sync must see it. */
    private static void sync(int target) {
        try {
            int own = Posix.openat(target, HERE, Posix.O_DIRECTORY, 0);
            try {
                Posix.syncfs(own, HERE);
            } finally {
                Posix.close(own);
            }
        } catch (Posix.Failure e) {
            // The final sync reports it.
        }
    }

    @Override
    public synchronized void close() {
        if (syncing != null) {
            JobThreadJoiner.join(syncing);
        }
    }
}
