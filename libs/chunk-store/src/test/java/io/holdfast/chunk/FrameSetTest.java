package io.holdfast.chunk;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FrameSetTest {
    /** From pages that are all bits to pages of one frame. */
    @ParameterizedTest(name = "among {0} frames")
    @ValueSource(ints = {100, 3_000, 70_000, 100_000_000})
    void holdsWhatATreeSetHolds(int frames) {
        SplittableRandom random = new SplittableRandom(frames);
        FrameSet set = new FrameSet();
        TreeSet<Integer> model = new TreeSet<>();
        for (int i = 0; i < 10_000; i++) {
            int frame = random.nextInt(frames);
            assertThat(set.contains(frame)).isEqualTo(model.contains(frame));
            assertThat(set.add(frame)).isEqualTo(model.add(frame));
        }
        FrameSet copy = new FrameSet();
        copy.addAll(set);
        List<Integer> listed = new ArrayList<>();
        copy.forEach(listed::add);
        assertThat(listed).isEqualTo(List.copyOf(model));
        copy.clear();
        assertThat(copy.contains(model.first())).isFalse();
        while (!model.isEmpty()) {
            assertThat(set.removeLast()).isEqualTo(model.pollLast());
            assertThat(set.isEmpty()).isEqualTo(model.isEmpty());
        }
    }
}
