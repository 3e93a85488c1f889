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
    /** How many subjects and kinds are kept. */
    public static final int MAX_ALARMS = 256;

    private static final Logger log = LoggerFactory.getLogger(SecurityAlarmLog.class);
    private static final Duration QUIET = Duration.ofMinutes(1);
    private static final int MAX_TEXT = 500;

    private final InstantSource clock;
    private final UnaryOperator<String> names;
    private final Map<Key, Kept> kept = new HashMap<>();

    /**
     * What happened repeatedly.
     *
     * @param subject who did it
     * @param kind what it was
     * @param count how many times
     * @param last when the last time
     * @param message of the last time
     */
    public record Alarm(String subject, String kind, long count, Instant last, String message) {
        private Alarm plus(Alarm other) {
            Alarm later = other.last.isAfter(last) ? other : this;
            return new Alarm(subject, kind, count + other.count, later.last, later.message);
        }
    }

    private record Key(String subject, String kind) {}

    private static final class Kept {
        private Alarm alarm;
        private Instant logged;
        private long unlogged;

        private Kept(Alarm alarm) {
            this.alarm = alarm;
            this.logged = alarm.last();
        }
    }

    /** Keeps subjects as they are given. */
    public SecurityAlarmLog(InstantSource clock) {
        this(clock, subject -> subject);
    }

    /** @param names makes of a subject what people call it */
    public SecurityAlarmLog(InstantSource clock, UnaryOperator<String> names) {
        this.clock = clock;
        this.names = names;
    }

    @Override
    public void raise(String subject, String kind, String message) {
        Key key = new Key(plain(names.apply(subject)), plain(kind));
        String text = plain(message);
        long told = count(key, text);
        if (told > 0) {
            log.warn(
                    "ALARM {}, {}{}: {}",
                    key.subject(),
                    key.kind(),
                    told == 1 ? "" : ", " + told + " times since it was last reported",
                    text);
        }
    }

    /** @return for how many the log must speak now; 0 for none */
    private synchronized long count(Key key, String message) {
        Instant now = clock.instant();
        @Nullable Kept known = kept.get(key);
        if (known == null) {
            if (kept.size() >= MAX_ALARMS) {
                kept.entrySet().stream()
                        .min(Comparator.comparing(e -> e.getValue().alarm.last()))
                        .map(Map.Entry::getKey)
                        .ifPresent(kept::remove);
            }
            kept.put(key, new Kept(new Alarm(key.subject(), key.kind(), 1, now, message)));
            return 1;
        }
        known.alarm = new Alarm(key.subject(), key.kind(), known.alarm.count() + 1, now, message);
        known.unlogged++;
        if (Duration.between(known.logged, now).abs().compareTo(QUIET) < 0) {
            return 0;
        }
        long told = known.unlogged;
        known.unlogged = 0;
        known.logged = now;
        return told;
    }

    /** What is kept, the newest first. */
    public synchronized List<Alarm> alarms() {
        return sum(kept.values().stream().map(k -> k.alarm));
    }

    /** Those of several processes as one: for each subject and kind all times, and the last. The newest first. */
    public static List<Alarm> sum(Stream<Alarm> alarms) {
        return alarms
                .collect(Collectors.toMap(a -> new Key(a.subject(), a.kind()), a -> a, Alarm::plus))
                .values()
                .stream()
                .sorted(
                        Comparator.comparing(Alarm::last)
                                .reversed()
                                .thenComparing(Alarm::subject)
                                .thenComparing(Alarm::kind))
                .toList();
    }

    /** What peers say may be in it: one line, of bounded length. */
    private static String plain(String text) {
        return LogSanitizer.of(text, MAX_TEXT);
    }
}
