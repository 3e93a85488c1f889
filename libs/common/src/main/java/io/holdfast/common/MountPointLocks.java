package io.holdfast.common;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import com.google.common.io.Closer;
import com.google.common.util.concurrent.Uninterruptibles;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;

/**
 * Locks a mount point for one job at a time. It is outside the package {@code files}, because a pushed {@code files} has its own
 * copy of every class in there, and {@code snap} uses the one that is built in. Thread-safe.
 */
public final class MountPointLocks {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);
    private static final Map<Path, Semaphore> PERMITS_BY_FILE = new ConcurrentHashMap<>();

    private MountPointLocks() {}

    /**
     * Acquires the lock, which is held until it is closed or this process dies.
     *
     * @param lockFile represents the mount point for the agent and its child processes; created if missing
     * @param checkCancelled throws to abort the wait
     */
    public static Closeable take(Path lockFile, Runnable checkCancelled) throws IOException {
        // File locks are per process, so first exclude this process's other threads.
        Semaphore permit = PERMITS_BY_FILE.computeIfAbsent(lockFile, _ -> new Semaphore(1, true));
        while (!Uninterruptibles.tryAcquireUninterruptibly(permit, POLL_INTERVAL)) {
            checkCancelled.run();
        }
        Closer closer = Closer.create();
        closer.register(permit::release);
        try {
            FileChannel file = closer.register(FileChannel.open(lockFile, CREATE, WRITE));
            while (file.tryLock() == null) {
                checkCancelled.run();
                Uninterruptibles.sleepUninterruptibly(POLL_INTERVAL);
            }
            return closer;
        } catch (IOException | RuntimeException e) {
            closer.close();
            throw e;
        }
    }
}
