package io.holdfast.chunk;

import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Verifies from the cleartext NODE headers, without a key, that all frames below a root are stored. Iterative; uses one
 * {@link FrameSet} of nodes. Results are cached across pieces and sessions until {@link #forget}, so the next backup of a mostly
 * unchanged tree reads only its new nodes. Thread-safe.
 */
public final class PieceCompletenessVerifier {
    /** Most missing ids that one proof tells. */
    public static final int MAX_MISSING = 10_000;

    /** A store, as a proof sees it: durable, undamaged frames with numbers. */
    public interface StoredFrames {
        /** Number of the frame that holds {@code id}, or -1. The same one until {@code forget}. */
        int number(ChunkId id);

        /** Id of the frame with this number. */
        ChunkId id(int number);

        /** Kind of the frame with this number. */
        FrameKind kind(int number);

        /** Child ids in the header of a NODE, after its bytes were verified. */
        List<ChunkId> children(ChunkId node) throws IOException;
    }

    private final FrameSet proven = new FrameSet();
    private long generation;

    /**
     * Which ids below {@code root}, itself included, are not held; at most {@link #MAX_MISSING}.
     *
     * @throws StoreException.Corrupt when a PIECE is below it, the root is no NODE, or a NODE's bytes
     *     are damaged
     */
    public List<ChunkId> missing(ChunkId root, StoredFrames held) throws IOException {
        long began = generation();
        Set<ChunkId> missing = new LinkedHashSet<>();
        FrameSet seen = new FrameSet();
        MarkQueue waiting = new MarkQueue();
        int rootNumber = held.number(root);
        if (rootNumber < 0) {
            return List.of(root);
        }
        if (held.kind(rootNumber) != FrameKind.NODE) {
            throw new StoreException.Corrupt(
                    "Root " + root + " of a piece is a " + held.kind(rootNumber) + ", not a NODE");
        }
        visit(rootNumber, root, held, seen, waiting);
        while (!waiting.isEmpty() && missing.size() < MAX_MISSING) {
            for (ChunkId child : held.children(held.id(waiting.next()))) {
                int number = held.number(child);
                if (number < 0) {
                    missing.add(child);
                } else {
                    visit(number, child, held, seen, waiting);
                }
            }
        }
        if (missing.isEmpty()) {
            synchronized (proven) {
                if (generation == began) {
                    proven.addAll(seen);
                }
            }
        }
        return new ArrayList<>(missing).subList(0, Math.min(missing.size(), MAX_MISSING));
    }

    private void visit(int number, ChunkId id, StoredFrames held, FrameSet seen, MarkQueue waiting)
            throws StoreException.Corrupt {
        switch (held.kind(number)) {
            case DATA -> {}
            case NODE -> {
                if (!isProven(number) && seen.add(number)) {
                    waiting.add(number);
                }
            }
            case PIECE -> throw new StoreException.Corrupt("A manifest refers to PIECE " + id);
        }
    }

    private boolean isProven(int node) {
        synchronized (proven) {
            return proven.contains(node);
        }
    }

    /** How often proofs were forgotten. */
    public long generation() {
        synchronized (proven) {
            return generation;
        }
    }

    /** Forgets all proofs: a frame turned out to be damaged, or frames were removed. */
    public void forget() {
        synchronized (proven) {
            proven.clear();
            generation++;
        }
    }
}
