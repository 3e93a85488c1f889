package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobThreadJoiner;
import org.jspecify.annotations.Nullable;

/**
 * Flushes the target's file system in the background during a large restore. Linux would keep gigabytes in memory for half a minute,
 * and the final sync would wait for all of them with idle processors. Thread-safe.
 */
final class EarlyWriteback implements AutoCloseable {
    private static final long SYNC_INTERVAL_BYTES = 128L << 20;
    private static final byte[] CURRENT_FOLDER = {'.'};

    private long unsyncedBytes;
    private @Nullable Thread syncThread;

    /** @param targetFd descriptor of the restore's target, open until {@link #close} */
    synchronized void recordWrite(int targetFd, long bytes) {
        unsyncedBytes += bytes;
        if (unsyncedBytes >= SYNC_INTERVAL_BYTES && (syncThread == null || !syncThread.isAlive())) {
            unsyncedBytes = 0;
            syncThread = Thread.ofPlatform().daemon().name("writeback").start(() -> sync(targetFd));
        }
    }

    /** Uses a separate descriptor: the kernel reports a write error once per descriptor, and the final sync must see it. */
    private static void sync(int targetFd) {
        try {
            int own = Posix.openat(targetFd, CURRENT_FOLDER, Posix.O_DIRECTORY, 0);
            try {
                Posix.syncfs(own, CURRENT_FOLDER);
            } finally {
                Posix.close(own);
            }
        } catch (Posix.Failure e) {
            // The final sync reports it.
        }
    }

    @Override
    public synchronized void close() {
        if (syncThread != null) {
            JobThreadJoiner.join(syncThread);
        }
    }
}
