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

    /** A frame from another member, where one has it whole; it is not kept. */
    default Optional<byte[]> fromOthers(ChunkId id) throws IOException {
        return Optional.empty();
    }

    /** Whether another member owns a frame, so that this store may lack it. */
    default boolean isElsewhere(ChunkId id) {
        return false;
    }

    /** Whether a backup may build on this piece of its client. */
    default boolean mayBuildOn(PieceHeader piece) {
        return true;
    }

    /** False until this member knows that it has its share, and while another is unreachable or damaged. */
    default boolean isSound() {
        return true;
    }

    /** Whether this member has a PIECE frame, and has not got its share of it; a sound pool may have such pieces. */
    default boolean lacksShareOf(ChunkId piece) {
        return false;
    }

    /** How a mark phase should proceed. */
    sealed interface Marking {}

    /**
     * All that a root reaches must be here, and stays.
     *
     * @param mayLack pieces of which it may have only a part, from the time of a pool: that part stays. It may block, and is asked
     *     only of the pieces of a client of whom something is missing
     * @param kinds what it takes to give up a piece; asked of the same ones
     */
    record Alone(Predicate<PieceHeader> mayLack, Function<PieceHeader, BrokenBackups.Kind> kinds)
            implements Marking {}

    /** Not now: this member may not know all roots. */
    record Later(List<String> reasons) implements Marking {}

    /**
     * The store has all nodes that any member has below a root. What they reach here stays, with one exception.
     *
     * @param handedOver PIECE frames of which every other member was just seen to have its share. Below these, chunks do not stay
     *     for which {@code owns} is false
     * @param kept frames below pieces that the store has had no space for: they stay, with all that they reach
     */
    record Shared(Predicate<ChunkId> owns, Set<ChunkId> handedOver, FrameSet kept)
            implements Marking {}
}
