package io.holdfast.agent.piece;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class HeapGuardTest {
    private long live;
    private long garbage;
    private int collections;
    private final HeapGuard heap = new HeapGuard(1000, () -> live + garbage, () -> {
        garbage = 0;
        collections++;
    });

    @Test
    void garbageEndsNoJobAndIsCollectedSeldom() throws JobFailed {
        live = 700;
        for (int i = 0; i < 1000; i++) {
            garbage++;
            heap.require(0);
        }
        assertThat(collections).isBetween(1, 10);
    }

    @Test
    void whatIsAboutToBeTakenCounts() throws JobFailed {
        live = 500;
        heap.require(300);
        assertThatThrownBy(() -> heap.require(301))
                .isInstanceOf(JobFailed.class)
                .hasMessageContaining("more memory");
    }
}
