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
    private static final int BATCH_CHUNKS = 256;
    private static final long BATCH_BYTES = 16L << 20;

    /**
     * The heap limit for a batch's entries, at about 1 KB per plain file. Batches of tiny files thus span whole folders, so
     * workers do not contend for a directory lock.
     */
    private static final int BATCH_KILOBYTES = 2048;

    private static final int BATCHES_AHEAD = 2;

    private final SharedRestoreContext state;
    private final IntSupplier workers;
    private final Supplier<FileContentWriter> writers;
    private final BlockingQueue<Batch> batches = new ArrayBlockingQueue<>(BATCHES_AHEAD);
    private final List<Thread> threads = new ArrayList<>();
    private List<FileToRestore> gathered = new ArrayList<>();
    private int gatheredChunks;
    private long gatheredBytes;
    private int gatheredKilobytes;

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
            SharedRestoreContext state, IntSupplier workers, Supplier<FileContentWriter> writers) {
        this.workers = workers;
        this.state = state;
        this.writers = writers;
    }

    /** Starts the threads; may be called again after {@link #endWorkers}. */
    void startWorkers() {
        int count = Math.max(1, workers.getAsInt());
        for (int i = 0; i < count; i++) {
            threads.add(
                    Thread.ofPlatform()
                            .name("restore-" + state.spec().job() + "-" + i)
                            .daemon()
                            .start(this::work));
        }
    }

    /** Waits until all submitted batches are written, and throws the restore's first failure. */
    void endWorkers() throws IOException {
        for (int i = 0; i < threads.size(); i++) {
            offer(Batch.END);
        }
        threads.forEach(JobThreadJoiner::join);
        threads.clear();
        state.throwFailure();
    }

    /** Adds a file to the next batch. */
    void gather(FileToRestore file) {
        boolean isBundled = file.entry().offset() > 0;
        int chunks = isBundled ? 0 : file.entry().content().size();
        if (!gathered.isEmpty()
                && (gatheredChunks + chunks > BATCH_CHUNKS
                        || gatheredBytes + file.entry().dataBytes() > BATCH_BYTES
                        || gatheredKilobytes > BATCH_KILOBYTES)) {
            hand();
        }
        gathered.add(file);
        gatheredChunks += chunks;
        gatheredBytes += file.entry().dataBytes();
        gatheredKilobytes += RestoreJob.kilobytes(file.entry());
        if (!state.hasWritten()) {
            hand(); // minimizes the time to first byte
        }
    }

    /** Submits the current batch, blocking while the queue is full. */
    void hand() {
        if (!gathered.isEmpty()) {
            offer(new Batch(gathered));
            gathered = new ArrayList<>();
            gatheredChunks = 0;
            gatheredBytes = 0;
            gatheredKilobytes = 0;
        }
    }

    private void offer(Batch batch) {
        try {
            while (!batches.offer(batch, 100, TimeUnit.MILLISECONDS)) {
                if (state.hasFailed()) {
                    return;
                }
                if (state.monitor().isCancelled()) {
                    state.fail(new CancellationException("cancelled"));
                    return;
                }
            }
        } catch (InterruptedException e) {
            state.fail(new CancellationException("interrupted"));
            Thread.currentThread().interrupt();
        }
    }

    private void work() {
        try (FileContentWriter writer = writers.get()) {
            while (!state.hasFailed()) {
                Batch batch = batches.poll(100, TimeUnit.MILLISECONDS);
                if (batch == Batch.END) {
                    return;
                }
                if (batch != null) {
                    writer.batch(batch.files());
                }
            }
        } catch (Throwable e) {
            state.fail(e);
        }
    }
}
