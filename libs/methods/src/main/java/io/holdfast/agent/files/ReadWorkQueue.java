package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.JobThreadJoiner;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Distributes the reading of a tree among workers. Folders are listed in LIFO order, to keep few in progress; files take priority
 * once many are queued. Both queues are bounded by a folder's size. Thread-safe.
 */
final class ReadWorkQueue {
    private static final int FILE_PRIORITY_THRESHOLD = 256;

    private final UUID job;
    private final JobMonitor monitor;
    private final Object lock = new Object();
    private final Deque<FolderInProgress> folders = new ArrayDeque<>();
    private final Deque<Batch> files = new ArrayDeque<>();
    private boolean ended;
    private @Nullable Throwable failure;

    private record Batch(List<FileToRead> files) {}

    /** Processes tasks on one thread. */
    interface Worker {
        void readFolder(FolderInProgress folder) throws IOException;

        /** Reads one file, or the files of a {@link SmallFileBundler}. */
        void readFiles(List<FileToRead> files) throws IOException;

        /** Sends what the worker has gathered, because it is about to wait. */
        void flush();
    }

    ReadWorkQueue(UUID job, JobMonitor monitor) {
        this.job = job;
        this.monitor = monitor;
    }

    void offer(FolderInProgress folder) {
        synchronized (lock) {
            folders.addLast(folder);
            lock.notify();
        }
    }

    void offer(List<FileToRead> batch) {
        synchronized (lock) {
            files.addLast(new Batch(batch));
            lock.notify();
        }
    }

    /** Stops all workers once the tree is read. */
    void end() {
        synchronized (lock) {
            ended = true;
            lock.notifyAll();
        }
    }

    /** Runs the workers, the first in the calling thread, until {@link #end} or the first failure, which it throws. */
    void runWorkers(List<? extends Worker> workers) throws IOException {
        List<Thread> threads = new ArrayList<>();
        for (Worker worker : workers.subList(1, workers.size())) {
            threads.add(Thread.ofPlatform()
                    .name("backup-" + job + "-" + threads.size())
                    .daemon()
                    .start(() -> loop(worker)));
        }
        loop(workers.getFirst());
        for (Thread thread : threads) {
            JobThreadJoiner.join(thread);
        }
        JobThreadJoiner.rethrow(failure);
    }

    private void loop(Worker worker) {
        try {
            while (true) {
                monitor.checkCancelled();
                Object task = take(worker);
                if (task == null) {
                    return;
                }
                if (task instanceof FolderInProgress folder) {
                    worker.readFolder(folder);
                } else {
                    worker.readFiles(((Batch) task).files());
                }
            }
        } catch (Throwable e) {
            synchronized (lock) {
                if (failure == null) {
                    failure = e;
                }
                ended = true;
                lock.notifyAll();
            }
        }
    }

    /** The next task; null when the walk has ended. Flushes before it waits. */
    private @Nullable Object take(Worker worker) throws InterruptedException {
        boolean flushed = false;
        while (true) {
            synchronized (lock) {
                while (!ended) {
                    if (files.size() < FILE_PRIORITY_THRESHOLD && !folders.isEmpty()) {
                        return folders.pollLast();
                    }
                    if (!files.isEmpty()) {
                        return files.poll();
                    }
                    if (!flushed) {
                        break;
                    }
                    lock.wait(200);
                    monitor.checkCancelled();
                }
                if (ended) {
                    return null;
                }
            }
            worker.flush();
            flushed = true;
        }
    }
}
