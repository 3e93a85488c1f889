package io.holdfast.common;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a process's security alarms in memory: the count and latest occurrence per subject and kind. Holds at most
 * {@value #MAX_ALARMS}, evicting the least recently raised. New alarms are logged immediately, repeats once a minute. Thread-safe.
 */
public final class SecurityAlarmLog implements SecurityAlarmSink {
    /** The maximum number of distinct subject and kind pairs. */
    public static final int MAX_ALARMS = 256;

    private static final Logger log = LoggerFactory.getLogger(SecurityAlarmLog.class);
    private static final Duration REPEAT_LOG_INTERVAL = Duration.ofMinutes(1);
    private static final int MAX_TEXT_CHARS = 500;

    private final InstantSource clock;
    private final UnaryOperator<String> displayNames;
    private final Map<Key, AlarmCounter> alarmsByKey = new HashMap<>();

    /**
     * All occurrences of one kind of alarm about one subject.
     *
     * @param subject the peer that caused it
     * @param last the time of the latest occurrence
     * @param message the message of the latest occurrence
     */
    public record Alarm(String subject, String kind, long count, Instant last, String message) {
        private Alarm plus(Alarm other) {
            Alarm later = other.last.isAfter(last) ? other : this;
            return new Alarm(subject, kind, count + other.count, later.last, later.message);
        }
    }

    private record Key(String subject, String kind) {}

    private static final class AlarmCounter {
        private Alarm alarm;
        private Instant lastLoggedAt;
        private long unloggedCount;

        private AlarmCounter(Alarm alarm) {
            this.alarm = alarm;
            this.lastLoggedAt = alarm.last();
        }
    }

    public SecurityAlarmLog(InstantSource clock) {
        this(clock, subject -> subject);
    }

    /** @param displayNames maps a subject to its display name */
    public SecurityAlarmLog(InstantSource clock, UnaryOperator<String> displayNames) {
        this.clock = clock;
        this.displayNames = displayNames;
    }

    @Override
    public void raise(String subject, String kind, String message) {
        Key key = new Key(sanitize(displayNames.apply(subject)), sanitize(kind));
        String text = sanitize(message);
        long toLog = recordOccurrence(key, text);
        if (toLog > 0) {
            log.warn(
                    "ALARM {}, {}{}: {}",
                    key.subject(),
                    key.kind(),
                    toLog == 1 ? "" : ", " + toLog + " times since it was last reported",
                    text);
        }
    }

    /** Records an occurrence, and returns how many occurrences to log now; 0 while logging is suppressed. */
    private synchronized long recordOccurrence(Key key, String message) {
        Instant now = clock.instant();
        @Nullable AlarmCounter known = alarmsByKey.get(key);
        if (known == null) {
            if (alarmsByKey.size() >= MAX_ALARMS) {
                alarmsByKey.entrySet().stream()
                        .min(Comparator.comparing(e -> e.getValue().alarm.last()))
                        .map(Map.Entry::getKey)
                        .ifPresent(alarmsByKey::remove);
            }
            alarmsByKey.put(key, new AlarmCounter(new Alarm(key.subject(), key.kind(), 1, now, message)));
            return 1;
        }
        known.alarm = new Alarm(key.subject(), key.kind(), known.alarm.count() + 1, now, message);
        known.unloggedCount++;
        if (Duration.between(known.lastLoggedAt, now).abs().compareTo(REPEAT_LOG_INTERVAL) < 0) {
            return 0;
        }
        long toLog = known.unloggedCount;
        known.unloggedCount = 0;
        known.lastLoggedAt = now;
        return toLog;
    }

    /** Returns the retained alarms, newest first. */
    public synchronized List<Alarm> alarms() {
        return merge(alarmsByKey.values().stream().map(k -> k.alarm));
    }

    /** Merges the alarms of several processes by subject and kind, summing their counts. Returns the newest first. */
    public static List<Alarm> merge(Stream<Alarm> alarms) {
        return alarms
                .collect(Collectors.toMap(a -> new Key(a.subject(), a.kind()), a -> a, Alarm::plus))
                .values()
                .stream()
                .sorted(Comparator.comparing(Alarm::last)
                        .reversed()
                        .thenComparing(Alarm::subject)
                        .thenComparing(Alarm::kind))
                .toList();
    }

    /** Reduces text, which may come from a peer, to one line of bounded length. */
    private static String sanitize(String text) {
        return LogSanitizer.of(text, MAX_TEXT_CHARS);
    }
}
