package io.holdfast.agent.piece;

import io.holdfast.agent.storage.FrameSink;
import io.holdfast.chunk.ChunkId;
import java.io.IOException;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** Spreads what an agent sends over time, for all its jobs together. Thread-safe. */
public final class Pace {
    /** What was not sent lately may be made up for, for so long. */
    private static final long BURST_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private static final long SLEEP_MILLIS = 100;

    private final LongSupplier nanoClock;
    private long free;

    /** A pace that has sent nothing yet. */
    public Pace(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
        this.free = nanoClock.getAsLong();
    }

    /**
     * Takes the time that it needs to send something.
     *
     * @param bytesPerSecond positive
     * @return nanoseconds to wait before it is sent
     */
    public synchronized long take(long bytes, long bytesPerSecond) {
        long now = nanoClock.getAsLong();
        if (free - now < -BURST_NANOS) {
            free = now - BURST_NANOS;
        }
        long wait = Math.max(0, free - now);
        free += (long) (bytes * 1e9 / bytesPerSecond);
        return wait;
    }

    /** The same storage, to which no more than that is sent. */
    public JobStorage limit(JobStorage storage, long bytesPerSecond, JobMonitor monitor) {
        return new Limited(storage, bytesPerSecond, monitor);
    }

    private final class Limited implements JobStorage {
        private final JobStorage storage;
        private final long bytesPerSecond;
        private final JobMonitor monitor;

        Limited(JobStorage storage, long bytesPerSecond, JobMonitor monitor) {
            this.storage = storage;
            this.bytesPerSecond = bytesPerSecond;
            this.monitor = monitor;
        }

        @Override
        public void put(byte[] frame) throws IOException {
            long until = nanoClock.getAsLong() + take(frame.length, bytesPerSecond);
            // What is sent after the end says what had been sent before it: that does not wait.
            for (long left;
                    (left = until - nanoClock.getAsLong()) > 0 && !monitor.isCancelled(); ) {
                try {
                    Thread.sleep(Math.clamp(TimeUnit.NANOSECONDS.toMillis(left), 1, SLEEP_MILLIS));
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                    throw new java.util.concurrent.CancellationException("interrupted");
                }
            }
            storage.put(frame);
        }

        @Override
        public UUID incarnation() {
            return storage.incarnation();
        }

        @Override
        public Set<ChunkId> knows(List<ChunkId> pieces) throws IOException {
            return storage.knows(pieces);
        }

        @Override
        public BitSet missing(List<ChunkId> ids) throws IOException {
            return storage.missing(ids);
        }

        @Override
        public void flush() throws IOException {
            storage.flush();
        }

        @Override
        public void awaitDurable() throws IOException {
            storage.awaitDurable();
        }

        @Override
        public long durableBytes() {
            return storage.durableBytes();
        }

        @Override
        public long durableFrames() {
            return storage.durableFrames();
        }

        @Override
        public Committed commit(byte[] pieceFrame) throws IOException {
            return storage.commit(pieceFrame);
        }

        @Override
        public void read(List<ChunkId> ids, FrameSink sink) throws IOException {
            storage.read(ids, sink);
        }

        @Override
        public void close() {
            storage.close();
        }
    }
}
