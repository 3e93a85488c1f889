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
    private static final Duration POLL = Duration.ofMillis(200);
    private static final Map<Path, Semaphore> TURNS = new ConcurrentHashMap<>();

    private MountPointLocks() {}

    /**
     * Acquires the lock, which is held until it is closed or this process dies.
     *
     * @param lockFile represents the mount point for the agent and its child processes; created if missing
     * @param checkCancelled throws to abort the wait
     */
    public static Closeable take(Path lock, Runnable checkCancelled) throws IOException {
        // File locks are per process, so first exclude this process's other threads.
        Semaphore free = TURNS.computeIfAbsent(lock, _ -> new Semaphore(1, true));
        while (!Uninterruptibles.tryAcquireUninterruptibly(free, POLL)) {
            checkCancelled.run();
        }
        Closer turn = Closer.create();
        turn.register(free::release);
        try {
            FileChannel file = turn.register(FileChannel.open(lock, CREATE, WRITE));
            while (file.tryLock() == null) {
                checkCancelled.run();
                Uninterruptibles.sleepUninterruptibly(POLL);
            }
            return turn;
        } catch (IOException | RuntimeException e) {
            turn.close();
            throw e;
        }
    }
}
