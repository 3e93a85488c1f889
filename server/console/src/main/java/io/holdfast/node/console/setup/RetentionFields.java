package io.holdfast.node.console.setup;

import io.holdfast.standard.Retention;
import io.holdfast.web.page.PageFormat;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A retention rule as the fields of a form, each as it was typed. Pure.
 *
 * @param amount of {@code unit}s for which every backup is kept
 * @param counts by {@link Count#key}
 */
public record RetentionFields(
        boolean forever, String amount, String unit, Map<String, String> counts) {
    /** A field for the number of backups to keep. */
    public record Count(String key, String label) {}

    /** In the order of {@link Retention}'s components. */
    public static final List<Count> COUNTS =
            List.of(
                    new Count("last", "Newest"),
                    new Count("daily", "Daily"),
                    new Count("weekly", "Weekly"),
                    new Count("monthly", "Monthly"),
                    new Count("yearly", "Yearly"));

    private static final Map<String, Duration> UNITS =
            Map.of(
                    "seconds", Duration.ofSeconds(1),
                    "minutes", Duration.ofMinutes(1),
                    "hours", Duration.ofHours(1),
                    "days", Duration.ofDays(1),
                    "weeks", Duration.ofDays(7),
                    "years", Duration.ofDays(365));

    static RetentionFields of(Retention rule) {
        Duration time = rule.keepFor().orElse(Duration.ZERO);
        String unit =
                Stream.of("days", "hours", "minutes")
                        .filter(one -> time.toSeconds() % length(one).toSeconds() == 0)
                        .findFirst()
                        .orElse("seconds");
        return new RetentionFields(
                rule.forever(),
                text(time.dividedBy(length(unit))),
                unit,
                Map.of(
                        "last", text(rule.last()),
                        "daily", text(rule.daily()),
                        "weekly", text(rule.weekly()),
                        "monthly", text(rule.monthly()),
                        "yearly", text(rule.yearly())));
    }

    /** Reads the fields of a submitted form; empty if the form has none. */
    static Optional<RetentionFields> sent(UnaryOperator<String> field) {
        if (!UNITS.containsKey(field.apply("keep-unit"))) {
            return Optional.empty();
        }
        return Optional.of(
                new RetentionFields(
                        !field.apply("keep-forever").isEmpty(),
                        field.apply("keep-amount").strip(),
                        field.apply("keep-unit"),
                        COUNTS.stream()
                                .collect(
                                        Collectors.toMap(
                                                Count::key,
                                                c -> field.apply("keep-" + c.key()).strip()))));
    }

    private static Duration length(String unit) {
        return UNITS.getOrDefault(unit, Duration.ofDays(1));
    }

    private static String text(long number) {
        return number == 0 ? "" : Long.toString(number);
    }

    public List<String> units() {
        return Stream.of(unit, "hours", "days", "weeks", "years")
                .distinct()
                .sorted((a, b) -> length(a).compareTo(length(b)))
                .toList();
    }

    public String value(Count count) {
        return counts.getOrDefault(count.key(), "");
    }

    /** Returns why the fields are invalid; empty if they are valid. */
    public String problem() {
        if (forever) {
            return "";
        }
        long longest = Retention.MAX_KEEP.dividedBy(length(unit));
        if (!isAtMost(amount, longest)) {
            return "The number of " + unit + mustBeAtMost(longest);
        }
        for (Count count : COUNTS) {
            if (!isAtMost(value(count), Retention.MAX_COUNT)) {
                return count.label() + mustBeAtMost(Retention.MAX_COUNT);
            }
        }
        // All empty would mean forever, which nobody should get by accident.
        return rule().forever() ? "Fill in at least one number, or keep backups forever." : "";
    }

    private static boolean isAtMost(String typed, long most) {
        return typed.matches("[0-9]{0,12}") && number(typed) <= most;
    }

    private static String mustBeAtMost(long most) {
        return " must be a whole number from 0 to " + PageFormat.count(most) + ".";
    }

    private static long number(String digits) {
        return Long.parseLong("0" + digits);
    }

    /** Returns the rule. The fields must have no {@link #validationError}. */
    Retention rule() {
        if (forever) {
            return Retention.FOREVER;
        }
        int[] kept = COUNTS.stream().mapToInt(count -> (int) number(value(count))).toArray();
        return new Retention(
                Optional.of(length(unit).multipliedBy(number(amount))).filter(Duration::isPositive),
                kept[0],
                kept[1],
                kept[2],
                kept[3],
                kept[4]);
    }
}
