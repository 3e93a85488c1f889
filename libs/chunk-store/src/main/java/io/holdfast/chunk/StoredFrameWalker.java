package io.holdfast.chunk;

import java.io.IOException;
import java.util.function.Consumer;

/**
 * Visits each stored frame below some roots once, at any nesting depth. Reads no DATA; takes two {@link FrameSet}s of what it
 * visits. Not thread-safe.
 */
public final class StoredFrameWalker {
    private final PieceCompletenessVerifier.StoredFrames store;
    private final FrameSet seen = new FrameSet();
    private final MarkQueue queue = new MarkQueue();

    public StoredFrameWalker(PieceCompletenessVerifier.StoredFrames store) {
        this.store = store;
    }

    /** Queues a frame unless it was seen before. Returns whether the store holds it. */
    public boolean add(ChunkId id) {
        int number = store.number(id);
        if (number >= 0 && seen.add(number)) {
            queue.add(number);
        }
        return number >= 0;
    }

    public boolean hasNext() {
        return !queue.isEmpty();
    }

    /**
     * Visits a frame, and adds its children.
     *
     * @param onMissing notified of each child that is not held, or of the frame itself when it turns out damaged
     */
    public ChunkId next(Consumer<ChunkId> onMissing) throws IOException {
        int number = queue.next();
        ChunkId id = store.id(number);
        if (store.kind(number) == FrameKind.DATA) {
            return id;
        }
        try {
            for (ChunkId child : store.children(id)) {
                if (!add(child)) {
                    onMissing.accept(child);
                }
            }
        } catch (StoreException.Corrupt | StoreException.Missing e) {
            onMissing.accept(id);
        }
        return id;
    }
}
