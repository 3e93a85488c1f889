package io.holdfast.chunk.folder;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Runs requests side by side. On platform threads, because a hanging mount would block the carriers of virtual ones, and with them the node. */
final class ParallelRequests {
    private static final int MAX_THREADS = 16;

    private ParallelRequests() {}

    interface Action<T> {
        void run(T item) throws IOException;
    }

    static ExecutorService newThreads(int count) {
        return Executors.newFixedThreadPool(
                count, Thread.ofPlatform().daemon().name("vault-io").factory());
    }

    /** Ends at the first failure. */
    static <T> void forEach(Collection<T> items, Action<T> action) throws IOException {
        try (ExecutorService threads = newThreads(MAX_THREADS)) {
            List<Future<?>> pending = new ArrayList<>();
            items.forEach(item -> pending.add(submit(threads, item, action)));
            try {
                for (Future<?> one : pending) {
                    await(one);
                }
            } finally {
                threads.shutdownNow();
            }
        }
    }

    static <T> Future<?> submit(ExecutorService threads, T item, Action<T> action) {
        return threads.submit(() -> {
            action.run(item);
            return item;
        });
    }

    static void await(Future<?> future) throws IOException {
        try {
            future.get();
        } catch (ExecutionException e) {
            throw e.getCause() instanceof IOException io ? io : new IOException(e.getCause());
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted");
        }
    }
}
