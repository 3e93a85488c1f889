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
        StorageClusterStateView record,
        PoolResource pool,
        FrameRepairer.RemoteStore near,
        FrameRepairer.RemoteStore far,
        Consumer<PieceHeader> onLack,
        LongPredicate rest,
        UploadRateLimiter rate)
        implements RebalanceFetcher.FrameSupplier {
    @Override
    public void lacks(PieceHeader piece) {
        onLack.accept(piece);
    }

    @Override
    public UUID payer(PieceHeader piece) {
        return record.payer(piece);
    }

    @Override
    public FrameRepairer.Budget budget(UUID client) {
        return record.budget(client);
    }

    @Override
    public void pace(int bytes) throws InterruptedIOException {
        long nanos = bytes == 0 ? 0 : rate.take(bytes, record.moveRate());
        if (!rest.test(nanos) || !record.pool().equals(Optional.of(pool))) {
            throw new InterruptedIOException("the storage stops, or its pool has changed");
        }
    }
}
