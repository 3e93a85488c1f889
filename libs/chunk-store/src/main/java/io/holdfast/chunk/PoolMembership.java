package io.holdfast.chunk;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/** A store's view of the pool that it may belong to. A member has all PIECE and NODE frames, and its share of the chunks. */
public interface PoolMembership {
    /** Of a store that is all there is. */
    PoolMembership NONE = (_, _) -> new Alone(_ -> false);

    /** Asked before each mark, with its pieces that are no roots. It may bring the store roots that only others had. */
    Marking beforeMark(Set<ChunkId> expired, EndedJobs ended) throws IOException;

    /** Whether the store has company now. */
    default boolean isPooled() {
        return false;
    }

    /** A frame from another member, where one has it whole; it is not kept. */
    default Optional<byte[]> fromOthers(ChunkId id) throws IOException {
        return Optional.empty();
    }

    /** Whether a frame is another member's to have, so that this store may lack it. */
    default boolean isElsewhere(ChunkId id) {
        return false;
    }

    /** Whether a backup may build on this piece of its client. */
    default boolean mayBuildOn(PieceHeader piece) {
        return true;
    }

    /** False while this member does not know that it has its share, or another one is silent or hurt. */
    default boolean isSound() {
        return true;
    }

    /** Whether this member has a PIECE frame, and has not got its share of it; a sound pool may have such pieces. */
    default boolean lacksShareOf(ChunkId piece) {
        return false;
    }

    /** How a mark is to go. */
    sealed interface Marking {}

    /**
     * All that a root reaches must be here, and stays.
     *
     * @param mayLack pieces of which it may have only a part, from the time of a pool: that part stays. It may block, and is asked
     *     only of the pieces of a client of whom something is missing
     */
    record Alone(Predicate<PieceHeader> mayLack) implements Marking {}

    /** Not now: this member may not know all roots. */
    record Later(List<String> reasons) implements Marking {}

    /**
     * The store has all nodes that any member has below a root. What they reach here stays, with one exception.
     *
     * @param handedOver PIECE frames of which every other member was just seen to have its share. Below these, chunks do not stay
     *     for which {@code owns} is false
     * @param kept frames below pieces that the store has had no room for: they stay, with all that they reach
     */
    record Shared(Predicate<ChunkId> owns, Set<ChunkId> handedOver, FrameSet kept)
            implements Marking {}
}
