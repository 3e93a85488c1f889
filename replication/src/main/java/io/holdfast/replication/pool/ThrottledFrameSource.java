package io.holdfast.replication.pool;

import io.holdfast.agent.piece.UploadRateLimiter;
import io.holdfast.chunk.FrameRepairer;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.standard.PoolResource;
import java.io.InterruptedIOException;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.LongPredicate;

/**
 * The rate-limited source of frames for one pass. It stops when the pool changes.
 *
 * @param sleep waits for the given nanoseconds; returns false if the storage is stopping
 */
record ThrottledFrameSource(
        StorageClusterStateView stateView,
        PoolResource pool,
        FrameRepairer.RemoteStore otherMembers,
        FrameRepairer.RemoteStore otherSite,
        Consumer<PieceHeader> onMissing,
        LongPredicate sleep,
        UploadRateLimiter rateLimiter)
        implements RebalanceFetcher.FrameSupplier {
    @Override
    public void reportMissing(PieceHeader piece) {
        onMissing.accept(piece);
    }

    @Override
    public UUID payer(PieceHeader piece) {
        return stateView.payer(piece);
    }

    @Override
    public FrameRepairer.Budget budget(UUID client) {
        return stateView.budget(client);
    }

    @Override
    public void throttle(int bytes) throws InterruptedIOException {
        long nanos = bytes == 0 ? 0 : rateLimiter.reserve(bytes, stateView.moveRate());
        if (!sleep.test(nanos) || !stateView.pool().equals(Optional.of(pool))) {
            throw new InterruptedIOException("the storage stops, or its pool has changed");
        }
    }
}
