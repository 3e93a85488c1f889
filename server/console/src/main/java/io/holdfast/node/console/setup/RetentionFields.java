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
public record RetentionFields(boolean forever, String amount, String unit, Map<String, String> counts) {
    /** A field for the number of backups to keep. */
    public record Count(String key, String label) {}

    /** In the order of {@link Retention}'s components. */
    public static final List<Count> COUNT_FIELDS = List.of(
            new Count("last", "Newest"),
            new Count("daily", "Daily"),
            new Count("weekly", "Weekly"),
            new Count("monthly", "Monthly"),
            new Count("yearly", "Yearly"));

    private static final Map<String, Duration> UNITS = Map.of(
            "seconds", Duration.ofSeconds(1),
            "minutes", Duration.ofMinutes(1),
            "hours", Duration.ofHours(1),
            "days", Duration.ofDays(1),
            "weeks", Duration.ofDays(7),
            "years", Duration.ofDays(366));

    static RetentionFields of(Retention rule) {
        Duration time = rule.keepFor().orElse(Duration.ZERO);
        String unit = Stream.of("days", "hours", "minutes")
                .filter(one -> time.toSeconds() % unitDuration(one).toSeconds() == 0)
                .findFirst()
                .orElse("seconds");
        return new RetentionFields(
                rule.forever(),
                blankIfZero(time.dividedBy(unitDuration(unit))),
                unit,
                Map.of(
                        "last", blankIfZero(rule.last()),
                        "daily", blankIfZero(rule.daily()),
                        "weekly", blankIfZero(rule.weekly()),
                        "monthly", blankIfZero(rule.monthly()),
                        "yearly", blankIfZero(rule.yearly())));
    }

    /** Reads the fields of a submitted form; empty if the form has none. */
    static Optional<RetentionFields> fromForm(UnaryOperator<String> field) {
        if (!UNITS.containsKey(field.apply("keep-unit"))) {
            return Optional.empty();
        }
        return Optional.of(new RetentionFields(
                !field.apply("keep-forever").isEmpty(),
                field.apply("keep-amount").strip(),
                field.apply("keep-unit"),
                COUNT_FIELDS.stream()
                        .collect(Collectors.toMap(
                                Count::key, c -> field.apply("keep-" + c.key()).strip()))));
    }

    private static Duration unitDuration(String unit) {
        return UNITS.getOrDefault(unit, Duration.ofDays(1));
    }

    private static String blankIfZero(long number) {
        return number == 0 ? "" : Long.toString(number);
    }

    public List<String> unitChoices() {
        return Stream.of(unit, "hours", "days", "weeks", "years")
                .distinct()
                .sorted((a, b) -> unitDuration(a).compareTo(unitDuration(b)))
                .toList();
    }

    public String value(Count count) {
        return counts.getOrDefault(count.key(), "");
    }

    /** Returns why the fields are invalid; empty if they are valid. */
    public String validationError() {
        if (forever) {
            return "";
        }
        long maxAmount = Retention.MAX_KEEP.dividedBy(unitDuration(unit));
        if (!isAtMost(amount, maxAmount)) {
            return "The number of " + unit + rangeMessage(maxAmount);
        }
        for (Count count : COUNT_FIELDS) {
            if (!isAtMost(value(count), Retention.MAX_COUNT)) {
                return count.label() + rangeMessage(Retention.MAX_COUNT);
            }
        }
        // All empty would mean forever, which nobody should get by accident.
        return toRetention().forever() ? "Fill in at least one number, or keep backups forever." : "";
    }

    private static boolean isAtMost(String typed, long max) {
        return typed.matches("[0-9]{0,12}") && parseNumber(typed) <= max;
    }

    private static String rangeMessage(long max) {
        return " must be a whole number from 0 to " + PageFormat.count(max) + ".";
    }

    private static long parseNumber(String digits) {
        return Long.parseLong("0" + digits);
    }

    /** Returns the rule. The fields must have no {@link #validationError}. */
    Retention toRetention() {
        if (forever) {
            return Retention.FOREVER;
        }
        int[] kept = COUNT_FIELDS.stream()
                .mapToInt(count -> (int) parseNumber(value(count)))
                .toArray();
        return new Retention(
                Optional.of(unitDuration(unit).multipliedBy(parseNumber(amount)))
                        .filter(Duration::isPositive),
                kept[0],
                kept[1],
                kept[2],
                kept[3],
                kept[4]);
    }
}
