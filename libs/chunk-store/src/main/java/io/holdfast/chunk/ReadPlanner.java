package io.holdfast.chunk;

import java.util.Collection;
import java.util.function.ToIntFunction;

/** Calls {@link ChunkStore#planReads} for one reader, often enough that three quarters of a plan stay under way. Not thread-safe. */
public final class ReadPlanner {
    private final ToIntFunction<Collection<ChunkId>> store;
    private int readsUntilNextPlan;

    public ReadPlanner(ToIntFunction<Collection<ChunkId>> store) {
        this.store = store;
    }

    /** @param pending the frame that is read next, and those after it */
    public void beforeRead(Collection<ChunkId> pending) {
        if (readsUntilNextPlan-- == 0) {
            readsUntilNextPlan = store.applyAsInt(pending) / 4;
        }
    }
}
