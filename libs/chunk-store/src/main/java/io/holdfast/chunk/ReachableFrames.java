package io.holdfast.chunk;

import java.io.IOException;
import java.util.Arrays;
import java.util.BitSet;
import java.util.PrimitiveIterator;
import java.util.function.IntConsumer;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/**
 * The result of the mark phase: every frame that is reachable from the roots. Two bits per frame, however its nodes name each other;
 * every node is read once.
 */
public final class ReachableFrames {
    /** Bounds the work that a client can cause with a long chain of nodes. */
    private static final int MAX_PASSES = 32;

    private ReachableFrames() {}

    /** A store's frames by number. */
    @FunctionalInterface
    public interface Graph {
        /**
         * Returns the numbers of a frame's children, omitting those that are not stored.
         *
         * @throws IOException if the frame is unreadable, in which case the mark must fail
         */
        int[] children(int frame) throws IOException;
    }

    /** Adds to {@code reached} all that {@code roots} reach, themselves included. */
    public static void mark(BitSet roots, Graph graph, BitSet reached) throws IOException {
        walk(roots.stream().iterator(), graph, frame -> add(frame, reached));
    }

    public static void mark(int root, Graph graph, BitSet reached) throws IOException {
        walk(IntStream.of(root).iterator(), graph, frame -> add(frame, reached));
    }

    private static boolean add(int frame, BitSet reached) {
        boolean isNew = !reached.get(frame);
        reached.set(frame);
        return isNew;
    }

    /** Marks into a sparse set, for walks that cover a small part of the store. */
    public static void mark(int[] roots, Graph graph, FrameSet reached) throws IOException {
        walk(Arrays.stream(roots).iterator(), graph, reached::add);
    }

    /** A {@link Graph} that also reports missing children. */
    @FunctionalInterface
    public interface GraphWithGaps {
        /** Like {@link Graph#children}; runs {@code onMissing} if a child is not stored. */
        int[] children(int frame, Runnable onMissing) throws IOException;
    }

    /**
     * Returns the roots that reach a missing frame, including through shared nodes. Reads every node at least twice, in
     * ascending passes, as children are normally stored first. May miss a root many levels above children that were stored
     * later.
     */
    public static BitSet incompleteRoots(BitSet roots, GraphWithGaps graph) throws IOException {
        BitSet broken = new BitSet();
        BitSet parents = new BitSet();
        mark(
                roots,
                frame -> {
                    int[] children = graph.children(frame, () -> broken.set(frame));
                    parents.set(frame, children.length > 0);
                    return children;
                },
                new BitSet());
        for (int pass = 0, known = 0; pass < MAX_PASSES && broken.cardinality() > known; pass++) {
            known = broken.cardinality();
            parents.andNot(broken);
            for (int n = parents.nextSetBit(0); n >= 0; n = parents.nextSetBit(n + 1)) {
                broken.set(n, Arrays.stream(graph.children(n, () -> {})).anyMatch(broken::get));
            }
        }
        broken.and(roots);
        return broken;
    }

    /** @param visit marks a frame and returns whether it was unmarked */
    private static void walk(PrimitiveIterator.OfInt roots, Graph graph, IntPredicate visit) throws IOException {
        MarkQueue waiting = new MarkQueue();
        IntConsumer add = frame -> {
            if (visit.test(frame)) {
                waiting.add(frame);
            }
        };
        roots.forEachRemaining(add);
        while (!waiting.isEmpty()) {
            for (int child : graph.children(waiting.next())) {
                add.accept(child);
            }
        }
    }
}
