package io.holdfast.web.page;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.node.api.Moment;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PageFormatTest {
    @ParameterizedTest
    @CsvSource({
        "0, 0 s",
        "2.94, 2.9 s",
        "119, 119 s",
        "3599, 59 min",
        "7200, 2 h",
        "22920, 6 h 22 min",
        "172800, 2 days"
    })
    void formatsDurations(double seconds, String said) {
        assertThat(PageFormat.duration(seconds)).isEqualTo(said);
    }

    @Test
    void timesAreRelativeWithinADay() {
        Instant now = Instant.ofEpochSecond(1_000_000);
        assertThat(PageFormat.relativeTime(Moment.of(999_400_000_000L), now)).isEqualTo("10 min ago");
        assertThat(PageFormat.relativeTime(Moment.of(1_003_600_000_000L), now)).isEqualTo("in 1 h");
        assertThat(PageFormat.relativeTime(Moment.of(500_000_000_000L), now)).contains("Jan 1970");
    }
}
