package io.holdfast.node.health;

import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.node.api.Counts;
import io.holdfast.node.api.StatusView.Need;
import io.holdfast.standard.Micros;
import java.time.Duration;
import java.util.Optional;

/** The {@link HealthChecks} for security alarms. Pure. */
final class AlarmHealthChecks {
    /** Older alarms appear only in the log and the metrics. */
    private static final Duration MAX_ALARM_AGE = Duration.ofDays(1);

    private static final String CLIENT_PREFIX = "client ";

    private AlarmHealthChecks() {}

    static Optional<Need> check(HealthChecks.Fact.Alarm f, long nowMicros) {
        if (nowMicros - f.lastMicros() > Micros.of(MAX_ALARM_AGE)) {
            return Optional.empty();
        }
        String what = "ALARM %s: %s, %s, last at %s: %s"
                .formatted(
                        f.subject(),
                        f.kind(),
                        Counts.of(f.count(), "time"),
                        HealthChecks.formatTime(f.lastMicros()),
                        f.message());
        String next = "holdfast certificates";
        if (f.kind().equals(SecurityAlarmSink.FALSE_REPORT) && f.subject().startsWith(CLIENT_PREFIX)) {
            String client = f.subject().substring(CLIENT_PREFIX.length());
            if (f.ofDevice()) {
                what +=
                        ". Check the device. Correct its own tag, or the recorded one (client set --tag); if neither is a mistake, revoke it";
                next = "holdfast client show " + client;
            } else {
                next = "holdfast jobs --client " + client;
            }
        }
        return Optional.of(new Need("alarm", f.subject(), what, next));
    }
}
