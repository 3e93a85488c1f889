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
    private static final int MOST_PASSES = 32;

    private ReachableFrames() {}

    /** A store's frames by number. */
    @FunctionalInterface
    public interface Graph {
        /**
         * Numbers of the frames that this one names: a PIECE its root, a NODE its children, a DATA none.
         * Children that the store does not hold are left out.
         *
         * @throws IOException when it cannot be read: what it names is unknown, and the mark must fail
         */
        int[] children(int frame) throws IOException;
    }

    /** Adds to {@code reached} all that {@code roots} reach, themselves included. */
    public static void from(BitSet roots, Graph graph, BitSet reached) throws IOException {
        walk(roots.stream().iterator(), graph, frame -> add(frame, reached));
    }

    /** The same of one root. */
    public static void from(int root, Graph graph, BitSet reached) throws IOException {
        walk(IntStream.of(root).iterator(), graph, frame -> add(frame, reached));
    }

    private static boolean add(int frame, BitSet reached) {
        boolean isNew = !reached.get(frame);
        reached.set(frame);
        return isNew;
    }

    /** The same for a walk that sees a small part of the store. */
    public static void from(int[] roots, Graph graph, FrameSet reached) throws IOException {
        walk(Arrays.stream(roots).iterator(), graph, reached::add);
    }

    /** A {@link Graph} that tells of the children which it leaves out. */
    @FunctionalInterface
    public interface GraphWithGaps {
        /** As {@link Graph#children}; runs {@code missing} if there are more. */
        int[] children(int frame, Runnable missing) throws IOException;
    }

    /**
     * The roots below which a frame is missing, also those that share the node which names it. Reads every node at least twice: a
     * pass goes up the numbers, as children are normally stored first. A root far above children that came later may be left out.
     */
    public static BitSet incomplete(BitSet roots, GraphWithGaps graph) throws IOException {
        BitSet broken = new BitSet();
        BitSet parents = new BitSet();
        from(
                roots,
                frame -> {
                    int[] children = graph.children(frame, () -> broken.set(frame));
                    parents.set(frame, children.length > 0);
                    return children;
                },
                new BitSet());
        for (int pass = 0, known = 0; pass < MOST_PASSES && broken.cardinality() > known; pass++) {
            known = broken.cardinality();
            parents.andNot(broken);
            for (int n = parents.nextSetBit(0); n >= 0; n = parents.nextSetBit(n + 1)) {
                broken.set(n, Arrays.stream(graph.children(n, () -> {})).anyMatch(broken::get));
            }
        }
        broken.and(roots);
        return broken;
    }

    /** @param reach notes a frame, and says whether it was new */
    private static void walk(PrimitiveIterator.OfInt roots, Graph graph, IntPredicate reach)
            throws IOException {
        MarkQueue waiting = new MarkQueue();
        IntConsumer add =
                frame -> {
                    if (reach.test(frame)) {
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
