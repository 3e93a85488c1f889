package io.holdfast.node.cli.support;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.holdfast.node.api.Dates;
import io.holdfast.node.api.Moment;
import io.holdfast.web.page.PageFormat;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TimeOptionsTest {
    private static final ZoneId BERLIN = ZoneId.of("Europe/Berlin");

    /** A quarter past noon in Berlin, on the day after summer time ended. */
    private static final Instant NOW = Instant.parse("2026-10-26T11:15:00Z");

    @ParameterizedTest
    @CsvSource({
        "now, 2026-10-26T11:15:00Z",
        "90m, 2026-10-26T09:45:00Z",
        "3h, 2026-10-26T08:15:00Z",
        "2 hours ago, 2026-10-26T09:15:00Z",
        "6 h 15 min ago, 2026-10-26T05:00:00Z",
        "today, 2026-10-26T11:15:00Z",
        "9:00, 2026-10-26T08:00:00Z",
        "14:00, 2026-10-25T13:00:00Z",
        "Yesterday 9:00 pm, 2026-10-25T20:00:00Z",
        "2026-10-24T14:30:05+05:30, 2026-10-24T09:00:05Z",
        "2026-10-24 14:30:05.5+00, 2026-10-24T14:30:05.5Z",
        "2026-10-24T14:30Z, 2026-10-24T14:30:00Z",
        "2026-10-24 9:30 asia/kolkata, 2026-10-24T04:00:00Z",
        "2026-10-25 02:30:00 CET, 2026-10-25T01:30:00Z",
        "'3 oct 2026, 22:00', 2026-10-03T20:00:00Z",
        "2026-10-24T24:00:00Z, 2026-10-25T00:00:00Z",
        "2d, 2026-10-24T11:15:00Z",
        "yesterday, 2026-10-25T22:59:59.999999Z",
        "2026-10-24, 2026-10-24T21:59:59.999999Z",
        "2026-10-24 14:30, 2026-10-24T12:30:00Z",
        "2026-10-24T14:30:05, 2026-10-24T12:30:05Z",
        "2026-10-24T14:30:05.123Z, 2026-10-24T14:30:05.123Z"
    })
    void aMomentIsReadAsListsShowIt(String text, Instant moment) {
        assertThat(TimeOptions.parse(text, NOW, BERLIN)).isEqualTo(moment);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "tomorrow",
                "2026-13-01",
                "12:60",
                "-3h",
                "3",
                "99999999999h",
                "01/02/2026",
                "2026-02-30",
                "2026-10-24 14:30 IST",
                "2026-10-24 14:30:00 EDT",
                "Sat Oct 24 14:30:05 UTC 2026",
                "24.10.2026 14:30",
                "3 December",
                "24:30",
                "+999999999-12-31"
            })
    void anythingElseIsRefused(String text) {
        assertThatThrownBy(() -> TimeOptions.parse(text, NOW, BERLIN))
                .isInstanceOf(CliException.class)
                .hasMessageContaining("'" + text + "'");
    }

    @Test
    void everyPrintedTimeOfABackupChoosesThatBackup() {
        for (int month = 1; month <= 12; month++) {
            Instant backup =
                    LocalDateTime.of(2026, month, 3, 21, 7, 41, 123_456_000).toInstant(ZoneOffset.UTC);
            Moment at = Moment.of(ChronoUnit.MICROS.between(Instant.EPOCH, backup));
            assertThat(TimeOptions.latestBackupMicros(CliFormat.time(at))).isEqualTo(at.micros() + 876_543);
            assertThat(TimeOptions.latestBackupMicros(PageFormat.timestamp(at))).isEqualTo(at.micros() + 876_543);
            assertThat(TimeOptions.latestBackupMicros(backup.toString())).isEqualTo(at.micros());
            for (Dates language : Dates.values()) {
                assertThat(TimeOptions.latestBackupTime(language.time(at, BERLIN), NOW, BERLIN, List.of()))
                        .isEqualTo(backup.plus(18_876_543, ChronoUnit.MICROS));
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"2026-10-25T00:30:05.5Z", "2026-10-25T01:30:05.5Z"})
    void aTimeThatOccursTwiceMeansTheOneWithABackup(Instant backup) {
        assertThat(TimeOptions.latestBackupTime("2026-10-25 02:30:05", NOW, BERLIN, List.of(backup)))
                .isBetween(backup, backup.plusMillis(500));
    }
}
