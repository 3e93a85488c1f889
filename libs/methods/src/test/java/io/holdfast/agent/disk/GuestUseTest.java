package io.holdfast.agent.disk;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.disk.GuestUse.Sighting;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class GuestUseTest {
    private static final Instant NOW = Instant.parse("2027-01-08T12:00:00Z");

    private static Instant ago(int hours) {
        return NOW.minus(Duration.ofHours(hours));
    }

    @ParameterizedTest
    @CsvSource({
        // sighting, hours since it, autostart, hours since the last trace, use
        "RUNNING, 0, false, 999, IN_USE",
        "RUNNING, 168, false, 1, IN_USE",
        "RUNNING, 168, false, , IN_USE",
        "RUNNING, 168, false, 100, UNKNOWN",
        "STOPPED, 11, false, 11, IN_USE",
        "STOPPED, 13, false, 13, UNKNOWN",
        "STOPPED, 73, false, 73, RETIRED",
        "STOPPED, 999, false, 1, UNKNOWN",
        "STOPPED, 999, false, , UNKNOWN",
        "RESTORED_RETIRED, 2, false, 2, RETIRED",
        "RESTORED_RETIRED, 2, false, 1, UNKNOWN",
        "RESTORED_RETIRED, 999, false, 73, RETIRED",
        ", 0, false, 73, RETIRED",
        ", 0, false, 71, UNKNOWN",
        ", 0, false, , UNKNOWN",
        ", 0, true, 71, IN_USE",
        ", 0, true, , IN_USE",
        ", 0, true, 73, UNKNOWN"
    })
    void onlyEvidenceStartsOrRetiresAGuest(
            Sighting.@Nullable Kind kind,
            int seenHours,
            boolean autostart,
            @Nullable Integer traceHours,
            GuestUse expected) {
        assertThat(GuestUse.of(
                        Optional.ofNullable(kind).map(seen -> new Sighting(seen, ago(seenHours))),
                        autostart,
                        Optional.ofNullable(traceHours).map(GuestUseTest::ago),
                        NOW))
                .isEqualTo(expected);
    }
}
