package io.holdfast.agent.files;

import io.holdfast.agent.piece.JobThreadJoiner;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/**
 * Gathers the files of a restore into batches, and hands these to threads that each run a {@link FileContentWriter}. Only
 * a few batches wait, so the walk cannot run far ahead. Only the walking thread calls the queue.
 */
final class RestoreWriteQueue {
    private static final int MAX_BATCH_CHUNKS = 256;
    private static final long MAX_BATCH_BYTES = 16L << 20;

    /**
     * The heap limit for a batch's entries, at about 1 KB per plain file. Batches of tiny files thus span whole folders, so
     * workers do not contend for a directory lock.
     */
    private static final int MAX_BATCH_HEAP_KB = 2048;

    private static final int MAX_QUEUED_BATCHES = 2;

    private final SharedRestoreContext context;
    private final IntSupplier workerCount;
    private final Supplier<FileContentWriter> writerFactory;
    private final BlockingQueue<Batch> batches = new ArrayBlockingQueue<>(MAX_QUEUED_BATCHES);
    private final List<Thread> threads = new ArrayList<>();
    private List<FileToRestore> batchFiles = new ArrayList<>();
    private int batchChunks;
    private long batchBytes;
    private int batchHeapKilobytes;

    /** Files for one worker; compared by identity. */
    private static final class Batch {
        static final Batch END = new Batch(List.of());

        private final List<FileToRestore> files;

        Batch(List<FileToRestore> files) {
            this.files = files;
        }

        List<FileToRestore> files() {
            return files;
        }
    }

    /**
     * @param workerCount queried on each start
     * @param writerFactory creates a writer for the calling thread
     */
    RestoreWriteQueue(
            SharedRestoreContext context, IntSupplier workerCount, Supplier<FileContentWriter> writerFactory) {
        this.workerCount = workerCount;
        this.context = context;
        this.writerFactory = writerFactory;
    }

    /**
     * Returns how many threads write. A storage gives a client 16 read streams, for two jobs and their walks; one that waits a minute
     * for a stream fails. On a long link a writer takes several. Further workers only decode.
     */
    static int writerCount(int workers, int readsToFillLink) {
        return Math.min(Math.max(workers, readsToFillLink), readsToFillLink > 1 ? 4 : 6);
    }

    /** Starts the threads; may be called again after {@link #stopWorkers}. */
    void startWorkers() {
        int count = Math.max(1, workerCount.getAsInt());
        for (int i = 0; i < count; i++) {
            threads.add(Thread.ofPlatform()
                    .name("restore-" + context.spec().job() + "-" + i)
                    .daemon()
                    .start(this::work));
        }
    }

    /** Waits until all submitted batches are written, and throws the restore's first failure. */
    void stopWorkers() throws IOException {
        for (int i = 0; i < threads.size(); i++) {
            offer(Batch.END);
        }
        threads.forEach(JobThreadJoiner::join);
        threads.clear();
        context.throwFailure();
    }

    /** Adds a file to the next batch. */
    void add(FileToRestore file) {
        boolean isBundled = file.entry().offset() > 0;
        int chunks = isBundled ? 0 : file.entry().content().size();
        if (!batchFiles.isEmpty()
                && (batchChunks + chunks > MAX_BATCH_CHUNKS
                        || batchBytes + file.entry().dataBytes() > MAX_BATCH_BYTES
                        || batchHeapKilobytes > MAX_BATCH_HEAP_KB)) {
            flush();
        }
        batchFiles.add(file);
        batchChunks += chunks;
        batchBytes += file.entry().dataBytes();
        batchHeapKilobytes += RestoreJob.heapKilobytes(file.entry());
        if (!context.hasWritten()) {
            flush(); // minimizes the time to first byte
        }
    }

    /** Submits the current batch, blocking while the queue is full. */
    void flush() {
        if (!batchFiles.isEmpty()) {
            offer(new Batch(batchFiles));
            batchFiles = new ArrayList<>();
            batchChunks = 0;
            batchBytes = 0;
            batchHeapKilobytes = 0;
        }
    }

    private void offer(Batch batch) {
        try {
            while (!batches.offer(batch, 100, TimeUnit.MILLISECONDS)) {
                if (context.hasFailed()) {
                    return;
                }
                if (context.monitor().isCancelled()) {
                    context.fail(new CancellationException("cancelled"));
                    return;
                }
            }
        } catch (InterruptedException e) {
            context.fail(new CancellationException("interrupted"));
            Thread.currentThread().interrupt();
        }
    }

    private void work() {
        try (FileContentWriter writer = writerFactory.get()) {
            while (!context.hasFailed()) {
                Batch batch = batches.poll(100, TimeUnit.MILLISECONDS);
                if (batch == Batch.END) {
                    return;
                }
                if (batch != null) {
                    writer.writeBatch(batch.files());
                }
            }
        } catch (Throwable e) {
            context.fail(e);
        }
    }
}
