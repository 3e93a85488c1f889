package io.holdfast.agent.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class HeapTrimmerTest {
    private static final long MB = 1 << 20;

    @Test
    void collectsWhenTheHeapHasGrownByAQuarter() {
        HeapTrimmer trimmer = new HeapTrimmer(100 * MB, 50 * MB);
        assertThat(trimmer.shouldCollect(124 * MB, 80 * MB)).isFalse();
        assertThat(trimmer.shouldCollect(125 * MB, 90 * MB)).isTrue();
        trimmer.recordCollection(200 * MB, 140 * MB);
        assertThat(trimmer.shouldCollect(240 * MB, 180 * MB)).isFalse();
    }

    @Test
    void aShortStepEveryFewSecondsIsNoJob() {
        HeapTrimmer trimmer = new HeapTrimmer(60 * MB, 20 * MB);
        assertThat(IntStream.range(1, 1000).filter(check -> trimmer.shouldCollect(60 * MB, (20 + check / 30 % 5) * MB)))
                .containsExactly(HeapTrimmer.IDLE_CHECKS);
    }

    @Test
    void collectsOnceAfterEachJob() {
        HeapTrimmer trimmer = new HeapTrimmer(60 * MB, 20 * MB);
        for (int job = 0; job < 2; job++) {
            for (int check = 1; check < 100; check++) {
                assertThat(trimmer.shouldCollect(60 * MB, (21 + check % 7) * MB))
                        .isFalse();
            }
            assertThat(trimmer.shouldCollect(60 * MB, 10 * MB)).isFalse();
            assertThat(IntStream.range(1, 1000).filter(_ -> trimmer.shouldCollect(60 * MB, 10 * MB)))
                    .containsExactly(HeapTrimmer.IDLE_CHECKS);
        }
    }
}
