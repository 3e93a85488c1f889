package io.holdfast.agent.piece;

import io.github.bucket4j.Bucket;
import io.holdfast.chunk.ChunkId;
import io.holdfast.common.TokenBucketFactory;
import io.holdfast.storage.client.FrameSink;
import java.io.IOException;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** Limits the upload rate of all jobs of an agent together. Thread-safe. */
public final class UploadRateLimiter {
    /** The longest idle time that can be made up for with a burst. */
    private static final long BURST_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private static final long MAX_SLEEP_MILLIS = 100;

    private final LongSupplier nanoClock;

    /** A token is a nanosecond of sending, since each call has its own rate. */
    private final Bucket tokenBucket;

    public UploadRateLimiter(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
        this.tokenBucket = TokenBucketFactory.newFullBucket(BURST_NANOS, Duration.ofNanos(1), nanoClock);
        tokenBucket.tryConsumeAsMuchAsPossible();
    }

    /**
     * Reserves the time needed to send {@code bytes}, and returns the nanoseconds to wait before sending.
     *
     * @param bytesPerSecond must be positive
     */
    public long reserve(long bytes, long bytesPerSecond) {
        long nanos = Math.max(1, (long) (bytes * 1e9 / bytesPerSecond));
        return Math.max(0, tokenBucket.consumeIgnoringRateLimits(nanos) - nanos);
    }

    /** Returns a view of the storage whose uploads are limited to the given rate. */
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
            long until = nanoClock.getAsLong() + reserve(frame.length, bytesPerSecond);
            // After a cancellation, the frames of the final checkpoint are not throttled.
            for (long left; (left = until - nanoClock.getAsLong()) > 0 && !monitor.isCancelled(); ) {
                try {
                    Thread.sleep(Math.clamp(TimeUnit.NANOSECONDS.toMillis(left), 1, MAX_SLEEP_MILLIS));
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
