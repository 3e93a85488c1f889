package io.holdfast.web.model;

import com.google.common.base.CharMatcher;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A bar chart of days, in which height shows how good each day was. Pure. */
public final class DailyStatusChart {
    /** The number of days that a chart shows in a list of clients. */
    public static final int DAYS = 28;

    /** The horizontal distance between the starts of two bars, in SVG units. */
    public static final int BAR_PITCH = 6;

    private DailyStatusChart() {}

    /** The kinds of days, by their {@link io.holdfast.node.api.Outcomes#letter}. */
    public enum Day {
        BOTH('b', "f-good", " 0h4v18h-4z", "copied to both sites"),
        ONE('l', "f-warn", " 7h4v11h-4z", "at one site"),
        FAILED('f', "f-bad", " 12h4v6h-4z", "failed"),
        MISSED('m', "s-bad", ".5 12.5h3v5h-3z", "missed"),
        NONE('n', "f-none", " 16h4v2h-4z", "none planned");

        private final char letter;
        private final String cssClass;
        private final String svgShape;
        private final String description;

        Day(char letter, String cssClass, String svgShape, String description) {
            this.letter = letter;
            this.cssClass = cssClass;
            this.svgShape = svgShape;
            this.description = description;
        }

        public String cssClass() {
            return cssClass;
        }

        /** Draws all days of this kind as one SVG path, which keeps a page with 50 charts small. */
        public String svgPath(String days) {
            StringBuilder path = new StringBuilder();
            for (int i = days.indexOf(letter); i >= 0; i = days.indexOf(letter, i + 1)) {
                path.append('M').append(i * BAR_PITCH).append(svgShape);
            }
            return path.toString();
        }
    }

    /** Returns the last {@value #DAYS} days of a string with one letter per day. */
    public static String recentDays(String days) {
        return days.substring(Math.max(0, days.length() - DAYS));
    }

    /** Returns a text description of the chart. */
    public static String label(String days) {
        return Stream.of(Day.values())
                .filter(day -> days.indexOf(day.letter) >= 0)
                .map(day -> CharMatcher.is(day.letter).countIn(days) + " " + day.description)
                .collect(Collectors.joining(", ", "Last " + days.length() + " days: ", ""));
    }
}
