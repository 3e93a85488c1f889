package io.holdfast.replication.ship;

import java.time.Duration;

/**
 * Spaces a sender's frames so that their average keeps to a rate that may change at any time. A frame is sent whole, and the next one waits
 * until it is paid for. Pure but for its state; not thread-safe.
 */
final class SendPacer {
    /** How much unused time can be carried over, since a wait always takes a little longer than requested. */
    private static final double CREDIT_SECONDS = 0.1;

    private double owedBytes;
    private long updatedAtNanos;

    SendPacer(long nowNanos) {
        updatedAtNanos = nowNanos;
    }

    /** How long the next frame must wait at this rate; zero when it may go. */
    Duration delay(long bytesPerSecond, long nowNanos) {
        double paid = (nowNanos - updatedAtNanos) / 1e9 * bytesPerSecond;
        owedBytes = bytesPerSecond == FrameShipper.NO_LIMIT
                ? 0
                : Math.max(-CREDIT_SECONDS * bytesPerSecond, owedBytes - paid);
        updatedAtNanos = nowNanos;
        return Duration.ofNanos((long) (Math.max(0, owedBytes) / bytesPerSecond * 1e9));
    }

    void recordSent(int bytes) {
        owedBytes += bytes;
    }
}
