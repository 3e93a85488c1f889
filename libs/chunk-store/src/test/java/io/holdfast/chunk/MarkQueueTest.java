package io.holdfast.chunk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.BitSet;
import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class MarkQueueTest {
    @Test
    void theNewestComesFirst() {
        for (int seed = 0; seed < 200; seed++) {
            Random random = new Random(seed);
            int bound = 1 << 1 + random.nextInt(24);
            MarkQueue waiting = new MarkQueue();
            TreeSet<Integer> model = new TreeSet<>();
            for (int i = 0; i < 2_000; i++) {
                if (random.nextInt(3) > 0) {
                    int frame = random.nextInt(bound);
                    waiting.add(frame);
                    model.add(frame);
                } else if (!model.isEmpty()) {
                    assertThat(waiting.next()).as("seed %s", seed).isEqualTo(model.pollLast());
                }
                assertThat(waiting.isEmpty()).isEqualTo(model.isEmpty());
            }
        }
    }

    @Test
    void everyNumberHasAPlace() {
        MarkQueue waiting = new MarkQueue();
        waiting.add(Integer.MAX_VALUE);
        waiting.add(0);
        assertThat(waiting.next()).isEqualTo(Integer.MAX_VALUE);
        assertThat(waiting.next()).isZero();
        assertThatThrownBy(waiting::next).isInstanceOf(IllegalStateException.class);
    }

    /** Who sends parents first has each child far behind its parent; with a scan for the next one it took hours. */
    @Test
    @Timeout(60)
    void aChainOfParentsFirstIsWalkedLikeAnyOther() throws Exception {
        int frames = 8_000_000;
        BitSet roots = new BitSet();
        roots.set(0);
        roots.set(1);
        BitSet reached = new BitSet();
        ReachableFrames.mark(roots, n -> n == 0 || n == frames ? new int[0] : new int[] {n + 1}, reached);
        assertThat(reached.cardinality()).isEqualTo(frames + 1);
    }
}
