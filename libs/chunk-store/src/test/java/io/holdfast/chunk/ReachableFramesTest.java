package io.holdfast.chunk;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.BitSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class ReachableFramesTest {
    /** Roots 5 and 6 share node 2, whose child 7 came later and lacks a frame. Root 4 is whole. */
    @Test
    void everyRootAboveAMissingFrameIsIncomplete() throws IOException {
        int[][] children = {{}, {0}, {0, 7}, {2}, {1}, {3}, {1, 2}, {0}};
        BitSet roots = new BitSet();
        roots.set(4, 7);
        BitSet incomplete = ReachableFrames.incompleteRoots(roots, (frame, missing) -> {
            if (frame == 7) {
                missing.run();
            }
            return children[frame];
        });
        assertThat(incomplete.stream()).containsExactly(5, 6);
    }

    /**
     * Each node of a chain names many others beside the next one, so all of them wait at once. Whoever stores such a
     * tree must not end a server with it.
     */
    @Test
    void whatWaitsTakesABitHoweverNodesNameEachOther() throws IOException {
        int nodes = 60;
        int each = 1 << 20;
        BitSet roots = new BitSet();
        roots.set(0);
        BitSet reached = new BitSet();
        ReachableFrames.mark(
                roots,
                frame -> {
                    int next = frame + each;
                    return frame % each == 0 && frame / each < nodes
                            ? IntStream.rangeClosed(frame + 1, next).toArray()
                            : new int[0];
                },
                reached);
        assertThat(reached.cardinality()).isEqualTo(nodes * each + 1);
    }
}
