package io.holdfast.replication.ship;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ShipFlowMeterTest {
    private static final long SECOND = 1_000_000_000;
    private final ShipFlowMeter meter = new ShipFlowMeter(0);

    private ShipFlow at(int seconds, long backlog, long passed, long moved) {
        var sample = new ShipFlowMeter.Sample(seconds * SECOND, true, backlog, passed, moved);
        var _ = meter.add(sample);
        return meter.flow(sample);
    }

    @Test
    void theSpeedIsThatOfABacklogWithoutALimit() {
        assertThat(at(4, 9_000, 0, 0)).isEqualTo(new ShipFlow(9_000, true, false, false, 0));
        assertThat(at(8, 5_000, 4_000, 6_000))
                .as("buffers hold the rest")
                .isEqualTo(new ShipFlow(5_000, true, true, false, 1_000));
        meter.recordThrottled(11 * SECOND);
        assertThat(at(12, 4_900, 100, 6_100)).isEqualTo(new ShipFlow(4_900, true, true, true, 1_000));
        assertThat(at(60, 0, 4_900, 9_000).linkSpeed()).as("it ran out of work").isEqualTo(1_000);
        assertThat(at(64, 0, 0, 9_000)).isEqualTo(new ShipFlow(0, true, false, false, 1_000));
    }

    @Test
    void aBacklogThatStandsForAMinuteIsNotMoving() {
        at(1_000, 0, 0, 0);
        assertThat(at(1_030, 9_000, 0, 0).moving()).isTrue();
        assertThat(at(1_061, 9_000, 0, 0).moving()).isFalse();
    }
}
