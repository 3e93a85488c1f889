package io.holdfast.replication.ship;

import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.PieceHeader;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * What the cluster state tells a {@link FrameShipper} about pieces. Each part is queried anew, in the shipper's thread.
 *
 * @param expected the pieces that the peer should have by now and is not known to have, oldest first. It is given what it lacks of
 *     them, also where the cursor says that it has everything; and they overtake a long backlog ({@link PriorityShipper})
 * @param claims which of all pieces go ahead of a log that does not fit at the peer
 * @param skipped the PIECE frames that are not offered: the other members of a pool would not send their parts of them
 * @param revokedLately whether a client was revoked lately: then pieces go ahead of any long backlog
 */
public record ShipPriorities(
        Supplier<List<ChunkId>> expected,
        Supplier<Function<PieceHeader, FrameShipper.Claim>> claims,
        Predicate<ChunkId> skipped,
        BooleanSupplier revokedLately) {

    /** Only these pieces have priority, and none is skipped. */
    public static ShipPriorities expecting(Supplier<List<ChunkId>> pieces) {
        return new ShipPriorities(
                pieces, () -> _ -> FrameShipper.Claim.NONE, _ -> false, () -> false);
    }
}
