package io.holdfast.chunk;

import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Verifies from the cleartext NODE headers, without a key, that all frames below a root are stored. Iterative; uses one
 * {@link FrameSet} of nodes. Results are cached across pieces and sessions until {@link #invalidate}, so the next backup of a mostly
 * unchanged tree reads only its new nodes. Thread-safe.
 */
public final class PieceCompletenessVerifier {
    public static final int MAX_REPORTED_MISSING = 10_000;

    /** The durable, undamaged frames of a store, addressed by number. */
    public interface StoredFrames {
        /** Returns the number of the frame, or -1. Stable until {@code invalidate}. */
        int number(ChunkId id);

        ChunkId id(int number);

        FrameKind kind(int number);

        /** Child ids in the header of a NODE, after its bytes were verified. */
        List<ChunkId> children(ChunkId node) throws IOException;
    }

    private final FrameSet verifiedNodes = new FrameSet();
    private long generation;

    /**
     * Returns the missing ids at or below {@code root}, at most {@link #MAX_REPORTED_MISSING}.
     *
     * @throws StoreException.Corrupt when a PIECE is below it, the root is no NODE, or a NODE's bytes
     *     are damaged
     */
    public List<ChunkId> findMissing(ChunkId root, StoredFrames stored) throws IOException {
        long began = generation();
        Set<ChunkId> missing = new LinkedHashSet<>();
        FrameSet seen = new FrameSet();
        MarkQueue waiting = new MarkQueue();
        int rootNumber = stored.number(root);
        if (rootNumber < 0) {
            return List.of(root);
        }
        if (stored.kind(rootNumber) != FrameKind.NODE) {
            throw new StoreException.Corrupt(
                    "Root %s of a piece is a %s, not a NODE".formatted(root, stored.kind(rootNumber)));
        }
        visit(rootNumber, root, stored, seen, waiting);
        while (!waiting.isEmpty() && missing.size() < MAX_REPORTED_MISSING) {
            for (ChunkId child : stored.children(stored.id(waiting.next()))) {
                int number = stored.number(child);
                if (number < 0) {
                    missing.add(child);
                } else {
                    visit(number, child, stored, seen, waiting);
                }
            }
        }
        if (missing.isEmpty()) {
            synchronized (verifiedNodes) {
                if (generation == began) {
                    verifiedNodes.addAll(seen);
                }
            }
        }
        return new ArrayList<>(missing).subList(0, Math.min(missing.size(), MAX_REPORTED_MISSING));
    }

    private void visit(int number, ChunkId id, StoredFrames stored, FrameSet seen, MarkQueue waiting)
            throws StoreException.Corrupt {
        switch (stored.kind(number)) {
            case DATA -> {}
            case NODE -> {
                if (!isVerified(number) && seen.add(number)) {
                    waiting.add(number);
                }
            }
            case PIECE -> throw new StoreException.Corrupt("A manifest refers to PIECE " + id);
        }
    }

    private boolean isVerified(int node) {
        synchronized (verifiedNodes) {
            return verifiedNodes.contains(node);
        }
    }

    /** Returns how often the cache has been invalidated. */
    public long generation() {
        synchronized (verifiedNodes) {
            return generation;
        }
    }

    /** Clears the cached results, after a frame was found damaged or frames were removed. */
    public void invalidate() {
        synchronized (verifiedNodes) {
            verifiedNodes.clear();
            generation++;
        }
    }
}
