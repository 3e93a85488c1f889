package io.holdfast.replication.ship;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.PieceHeader;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * The priorities of pieces for a {@link FrameShipper}, from the cluster state. Queried on each use, in the shipper's thread.
 *
 * @param expected the pieces that the peer should have by now but is not known to have, oldest first. They are sent even if the
 *     cursor has passed them, and overtake a long backlog ({@link PriorityShipper})
 * @param claims the priority of each piece when the backlog does not fit at the peer
 * @param skipped the PIECE frames that are not offered, because the other pool members would not send their shares
 * @param recentlyRevoked whether a client was revoked recently, in which case pieces overtake any long backlog
 */
public record ShipPriorities(
        Supplier<List<ChunkId>> expected,
        Supplier<Function<PieceHeader, FrameShipper.Claim>> claims,
        Predicate<ChunkId> skipped,
        BooleanSupplier recentlyRevoked) {

    /** Only these pieces have priority, and none is skipped. */
    public static ShipPriorities expecting(Supplier<List<ChunkId>> pieces) {
        return new ShipPriorities(pieces, () -> _ -> FrameShipper.Claim.NONE, _ -> false, () -> false);
    }
}
