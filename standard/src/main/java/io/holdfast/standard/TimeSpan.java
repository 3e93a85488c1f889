package io.holdfast.standard;

import java.time.Duration;
import java.util.regex.Pattern;

/** A duration in the form that the cluster stores and every release reads: {@code 90s}, {@code 5m}, {@code 3h}, {@code 2d}. */
public final class TimeSpan {
    private static final Pattern STORED_FORM_PATTERN = Pattern.compile("[0-9]{1,5}[smhd]");

    private TimeSpan() {}

    /** Reads any form of {@link DurationParser}; throws a {@link FormatException} if the value has no stored form. */
    public static Duration parse(String text) {
        Duration duration = DurationParser.parse(text);
        if (duration.toNanosPart() != 0 || !isStoredForm(of(duration))) {
            throw new FormatException("duration", text, "at most 99999 whole seconds, minutes, hours or days");
        }
        return duration;
    }

    /** Whether every release reads this text. */
    public static boolean isStoredForm(String text) {
        return STORED_FORM_PATTERN.matcher(text).matches();
    }

    /** The shortest text for whole seconds. */
    public static String of(Duration time) {
        long seconds = time.toSeconds();
        return seconds % 86_400 == 0
                ? seconds / 86_400 + "d"
                : seconds % 3600 == 0 ? seconds / 3600 + "h" : seconds % 60 == 0 ? seconds / 60 + "m" : seconds + "s";
    }
}
