package io.holdfast.node.console.admin;

import io.holdfast.node.api.Counts;
import io.holdfast.node.api.RecoveryText;
import io.holdfast.node.api.RpoDay;
import java.time.LocalDate;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The RPO that the clients of one target have achieved, as a path for an SVG that is a unit wide for each day and {@value #HEIGHT}
 * high. The target lies at half that height. Pure.
 *
 * @param worst of the whole period
 * @param days by the days since the chart's first one
 */
public record RpoChart(RpoDay.Target worst, Map<Long, RpoDay.Target> days, LocalDate first, LocalDate last) {
    public static final int HEIGHT = 100;

    /** A chart for each target, from the first measured day. */
    static List<RpoChart> of(List<RpoDay> days, LocalDate last) {
        if (days.isEmpty()) {
            return List.of();
        }
        LocalDate first = LocalDate.parse(days.getFirst().date());
        return RpoDay.merge(days.stream().flatMap(day -> day.targets().stream()).toList()).stream()
                .map(worst -> new RpoChart(
                        worst,
                        days.stream()
                                .flatMap(day -> day.targets().stream()
                                        .filter(worst::matches)
                                        .map(target -> Map.entry(
                                                LocalDate.parse(day.date()).toEpochDay() - first.toEpochDay(), target)))
                                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue)),
                        first,
                        last))
                .toList();
    }

    public long length() {
        return Math.max(1, last.toEpochDay() - first.toEpochDay() + 1);
    }

    /** A few days are not stretched over the page. */
    public long width() {
        return Math.max(length(), 31);
    }

    public boolean hasTarget() {
        return worst.targetSeconds() != null;
    }

    /** The bars of the days that met the target, or of those that missed it. */
    public String bars(boolean missed) {
        Long target = worst.targetSeconds();
        double top = Math.max(1, target == null ? worst.worstSeconds() : 2.0 * target);
        return days.entrySet().stream()
                .filter(day -> (day.getValue().missed() > 0) == missed)
                .sorted(Map.Entry.comparingByKey())
                .map(day -> String.format(
                        Locale.ROOT,
                        "M%d %dv-%dh.8V%2$dz",
                        day.getKey(),
                        HEIGHT,
                        Math.clamp(Math.round(day.getValue().worstSeconds() / top * HEIGHT), 3, HEIGHT)))
                .collect(Collectors.joining());
    }

    public String summary() {
        long missed = days.values().stream().filter(day -> day.missed() > 0).count();
        long unmeasured = length() - days.size();
        return Stream.of(
                        hasTarget()
                                ? "Met on %d of %s.".formatted(days.size() - missed, Counts.of(days.size(), "day"))
                                : "",
                        "At worst %s, by %s."
                                .formatted(RecoveryText.duration(worst.worstSeconds()), worst.worstClient()),
                        unmeasured > 0 ? "Not measured on " + Counts.of(unmeasured, "more day") + "." : "")
                .filter(sentence -> !sentence.isEmpty())
                .collect(Collectors.joining(" "));
    }
}
