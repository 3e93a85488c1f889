package io.holdfast.replication.ship;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.chunk.LogPosition;
import org.junit.jupiter.api.Test;

class CatchUpMeterTest {
    private final CatchUpMeter meter = new CatchUpMeter();

    private static LogPosition at(long offset) {
        return new LogPosition(1, offset);
    }

    @Test
    void whatThePeerHadWasNotMissing() {
        meter.begin(LogPosition.START, at(30), 3, 30);
        meter.recordAlreadyPresent(at(10), 10);
        meter.recordSent(at(20), 10);
        meter.recordSent(at(30), 10);
        assertThat(meter.current()).isEqualTo(new ShipStatus.CatchUp(false, 2, 20, 2, 20));
        meter.recordPosition(at(20));
        assertThat(meter.current().done()).isFalse();
        meter.recordPosition(at(30));
        assertThat(meter.current()).isEqualTo(new ShipStatus.CatchUp(true, 2, 20, 2, 20));
    }

    @Test
    void whatCameLaterIsNotPartOfIt() {
        meter.begin(LogPosition.START, at(10), 1, 10);
        meter.recordSent(at(10), 10);
        meter.recordSent(at(20), 10);
        meter.recordAlreadyPresent(at(30), 10);
        assertThat(meter.current()).isEqualTo(new ShipStatus.CatchUp(false, 1, 10, 1, 10));
        meter.recordPosition(at(30));
        meter.recordSent(at(40), 10);
        assertThat(meter.current()).isEqualTo(new ShipStatus.CatchUp(true, 1, 10, 1, 10));
    }

    /** Sent, not acknowledged, and offered again: what was sent twice counts twice as moved. */
    @Test
    void aBrokenConnectionDoesNotMakeItLookSmaller() {
        meter.begin(LogPosition.START, at(30), 3, 30);
        meter.recordSent(at(10), 10);
        meter.recordSent(at(20), 10);
        meter.begin(LogPosition.START, at(40), 4, 40);
        meter.recordAlreadyPresent(at(10), 10);
        meter.recordSent(at(20), 10);
        meter.recordSent(at(30), 10);
        meter.recordPosition(at(30));
        assertThat(meter.current()).isEqualTo(new ShipStatus.CatchUp(true, 3, 30, 4, 40));
    }

    @Test
    void nothingMissingIsNoCatchUpAndTheLastOneStaysShown() {
        meter.begin(LogPosition.START, at(10), 1, 10);
        meter.recordSent(at(10), 10);
        meter.recordPosition(at(10));
        meter.begin(at(10), at(10), 0, 0);
        assertThat(meter.current()).isEqualTo(new ShipStatus.CatchUp(true, 1, 10, 1, 10));
        meter.reset();
        assertThat(meter.current()).isEqualTo(ShipStatus.CatchUp.NONE);
    }
}
