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
    private static final int ENOUGH_FILES = 256;

    private final UUID job;
    private final JobMonitor monitor;
    private final Object lists = new Object();
    private final Deque<FolderInProgress> folders = new ArrayDeque<>();
    private final Deque<Batch> files = new ArrayDeque<>();
    private boolean ended;
    private @Nullable Throwable failure;

    private record Batch(List<FileToRead> files) {}

    /** Processes tasks on one thread. */
    interface Worker {
        void folder(FolderInProgress folder) throws IOException;

        /** Reads one file, or the files of a {@link SmallFileBundler}. */
        void unread(List<FileToRead> files) throws IOException;

        /** Sends what the worker has gathered, because it is about to wait. */
        void flush();
    }

    ReadWorkQueue(UUID job, JobMonitor monitor) {
        this.job = job;
        this.monitor = monitor;
    }

    void offer(FolderInProgress folder) {
        synchronized (lists) {
            folders.addLast(folder);
            lists.notify();
        }
    }

    void offer(List<FileToRead> together) {
        synchronized (lists) {
            files.addLast(new Batch(together));
            lists.notify();
        }
    }

    /** Stops all workers once the tree is read. */
    void end() {
        synchronized (lists) {
            ended = true;
            lists.notifyAll();
        }
    }

    /** Runs the workers, the first in the calling thread, until {@link #end} or the first failure, which it throws. */
    void work(List<? extends Worker> workers) throws IOException {
        List<Thread> threads = new ArrayList<>();
        for (Worker worker : workers.subList(1, workers.size())) {
            threads.add(
                    Thread.ofPlatform()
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
                    worker.folder(folder);
                } else {
                    worker.unread(((Batch) task).files());
                }
            }
        } catch (Throwable e) {
            synchronized (lists) {
                if (failure == null) {
                    failure = e;
                }
                ended = true;
                lists.notifyAll();
            }
        }
    }

    /** The next task; null when the walk has ended. Flushes before it waits. */
    private @Nullable Object take(Worker worker) throws InterruptedException {
        boolean flushed = false;
        while (true) {
            synchronized (lists) {
                while (!ended) {
                    if (files.size() < ENOUGH_FILES && !folders.isEmpty()) {
                        return folders.pollLast();
                    }
                    if (!files.isEmpty()) {
                        return files.poll();
                    }
                    if (!flushed) {
                        break;
                    }
                    lists.wait(200);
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
