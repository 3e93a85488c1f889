package io.holdfast.standard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ScheduleResourceTest {
    private static ScheduleResource read(Map<String, String> info) {
        return ScheduleResource.of(ResourceInfo.newResource(new UUID(1, 1), Resource.Type.SCHEDULE, "night", info));
    }

    @Test
    void withAWindowTheCronNamesTheDays() {
        assertThat(read(Map.of("window", "22:00-06:00")).cron()).hasToString("0 22 * * *");
        ScheduleResource weekly = read(Map.of("window", "21:30-06:00", "cron", "@weekly", "perNetwork", "4"));
        assertThat(weekly.cron()).hasToString("30 21 * * 0");
        assertThat(ScheduleResource.of(weekly.toResource(new UUID(1, 1)))).isEqualTo(weekly);
        assertThat(weekly.isTighterThan(read(Map.of("window", "21:30-06:00")))).isTrue();
        assertThat(read(Map.of("window", "20:00-06:00")).isTighterThan(weekly)).isFalse();
    }

    @Test
    void whatWouldSilentlyMeanSomethingElseIsRefused() {
        for (Map<String, String> info : List.of(
                Map.of("window", "22:00-06:00", "cron", "@hourly"),
                Map.of("window", "10-6am"),
                Map.of("window", "22:00-06:00", "level", "rehearsal"),
                Map.of("cron", "@daily", "perGroup", "0"),
                Map.of("perGroup", "1"))) {
            assertThatThrownBy(() -> read(info)).as("%s", info).isInstanceOf(FormatException.class);
        }
    }

    @Test
    void aWindowClosesByTheClockOnTheWall() {
        ZonedDateTime opened = ZonedDateTime.parse("2026-03-28T22:00+01:00[Europe/Berlin]");
        assertThat(Duration.between(opened, BackupWindow.parse("22:00-06:00").end(opened)))
                .hasHours(7);
        assertThat(Duration.between(opened, BackupWindow.parse("22:00-23:00").end(opened)))
                .hasHours(1);
    }
}
