package io.holdfast.storage.client;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LinkLatencyTest {
    private final LinkLatency latency = new LinkLatency();

    private boolean isLongAfter(long sentMillis, long tookMillis) {
        latency.recordRoundTrip(sentMillis * 1_000_000, (sentMillis + tookMillis) * 1_000_000);
        return latency.isHigh();
    }

    @Test
    void oneFastAnswerMakesALinkShortUntilItIsOld() {
        assertThat(isLongAfter(0, 400)).isFalse();
        assertThat(isLongAfter(400, 1)).isFalse();
        assertThat(isLongAfter(1_000, 100)).isFalse();
        assertThat(isLongAfter(6_000, 100)).isTrue();
        assertThat(isLongAfter(6_200, 2)).isFalse();
    }
}
