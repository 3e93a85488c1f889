package io.holdfast.node.vaults;

import io.holdfast.chunk.folder.VaultWriter;
import io.holdfast.common.Retry;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.ReplicationStatus;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/** Keeps a vault's feeder to its rate limit, and to a quarter of the time while backups or their replication run. Thread-safe. */
final class VaultPacer implements VaultWriter.Throttle {
    private static final int PAUSE_FACTOR = 3;
    private static final Duration MAX_PAUSE = Duration.ofSeconds(3);

    private final Optional<Long> rate;
    private final BooleanSupplier isClusterBusy;
    private final AtomicLong sentBytes = new AtomicLong();
    private long nextSendNanos = System.nanoTime();
    private volatile long resumedNanos = System.nanoTime();

    VaultPacer(Optional<Long> rate, BooleanSupplier isClusterBusy) {
        this.rate = rate;
        this.isClusterBusy = isClusterBusy;
    }

    static boolean isBusy(ClusterState state) {
        return state.openJobs().stream().anyMatch(job -> !job.isContinuous())
                || (state.replicationStatus().mode() == ReplicationStatus.Mode.SYNC
                        && !state.hasOneSite()
                        && !state.awaitedPieces().isEmpty());
    }

    long sentBytes() {
        return sentBytes.get();
    }

    @Override
    public void beforeSending(int bytes) throws IOException {
        sleep(reserve(bytes, System.nanoTime()));
        sentBytes.addAndGet(bytes);
    }

    /** Returns how long these bytes wait, so that they end no sooner than the rate allows. */
    synchronized Duration reserve(int bytes, long nowNanos) {
        nextSendNanos = Math.max(nextSendNanos, nowNanos - TimeUnit.SECONDS.toNanos(1))
                + rate.map(perSecond -> TimeUnit.SECONDS.toNanos(bytes) / perSecond)
                        .orElse(0L);
        return Duration.ofNanos(Math.max(0, nextSendNanos - nowNanos));
    }

    /** Call when work begins after a wait. */
    void resume() {
        resumedNanos = System.nanoTime();
    }

    void beforeReading() throws IOException {
        if (isClusterBusy.getAsBoolean()) {
            sleep(Duration.ofNanos(Math.min(MAX_PAUSE.toNanos(), PAUSE_FACTOR * (System.nanoTime() - resumedNanos))));
        }
        resume();
    }

    private static void sleep(Duration time) throws InterruptedIOException {
        if (!Retry.trySleep(time)) {
            throw new InterruptedIOException("interrupted");
        }
    }
}
