package io.holdfast.chunk;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;

/** A store's view of the pool that it may belong to. A member has all PIECE and NODE frames, and its share of the chunks. */
public interface PoolMembership {
    /** For a standalone store. */
    PoolMembership NONE = (_, _) -> new Alone(_ -> false, _ -> BrokenBackups.Kind.LISTED);

    /** Called before each mark, with the pieces that are not roots. May fetch roots that only other members have. */
    Marking beforeMark(Set<ChunkId> expired, EndedJobPieces ended) throws IOException;

    /** Whether the store is currently in a pool. */
    default boolean isPooled() {
        return false;
    }

    /** Fetches an intact copy of a frame from another member, without storing it. */
    default Optional<byte[]> fetchFromPeers(ChunkId id) throws IOException {
        return Optional.empty();
    }

    /** Whether another member owns a frame, so that this store may lack it. */
    default boolean isOwnedByPeer(ChunkId id) {
        return false;
    }

    /** Whether a backup may build on this piece of its client. */
    default boolean mayBuildOn(PieceHeader piece) {
        return true;
    }

    /** Whether this member knows that it has its share of the pool's data, and no other is unreachable or damaged. */
    default boolean isHealthy() {
        return true;
    }

    /** Whether this member has the PIECE frame but not its share of the chunks. This can happen in a healthy pool. */
    default boolean lacksShareOf(ChunkId piece) {
        return false;
    }

    /** How a mark phase should proceed. */
    sealed interface Marking {}

    /**
     * Standalone marking: every reachable frame must be stored here, and is kept.
     *
     * @param mayBePartial whether a piece may be incomplete because the store was once in a pool; its stored part is kept. May
     *     block; called only for clients with missing frames
     * @param kinds how a broken piece can be expired; called for the same pieces
     */
    record Alone(Predicate<PieceHeader> mayBePartial, Function<PieceHeader, BrokenBackups.Kind> kinds)
            implements Marking {}

    /** Marking is postponed, because this member may not know all roots. */
    record Later(List<String> reasons) implements Marking {}

    /**
     * Pooled marking: the store has every reachable node that any member has, and keeps the reachable frames that were not
     * handed over.
     *
     * @param handedOver PIECE frames of which every other member was just seen to have its share. Below these, only chunks that
     *     match {@code owns} are kept
     * @param kept extra roots: frames of pieces for which the store had no space
     */
    record Shared(Predicate<ChunkId> owns, Set<ChunkId> handedOver, FrameSet kept) implements Marking {}
}
