package io.holdfast.harness.report;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/** A figure that counts times in bins of growing width. */
final class Histogram {
    /** The bins' upper bounds, in seconds. A last bin has the rest. */
    private static final List<Integer> BIN_BOUNDS_SECONDS = List.of(1, 2, 5, 10, 20, 40);

    private static final int BIN_WIDTH = 40;
    private static final int BASELINE_Y = 110;

    private Histogram() {}

    static String render(String title, double[] seconds) {
        double[] sorted = Arrays.stream(seconds).sorted().toArray();
        if (sorted.length == 0) {
            return "<figure><figcaption><b>%s</b><br>not measured in this run</figcaption></figure>".formatted(title);
        }
        int[] counts = new int[BIN_BOUNDS_SECONDS.size() + 1];
        for (double value : sorted) {
            counts[
                    (int) BIN_BOUNDS_SECONDS.stream()
                            .filter(bound -> value >= bound)
                            .count()]++;
        }
        int maxCount = Arrays.stream(counts).max().orElseThrow();
        Svg svg = new Svg(BIN_WIDTH * counts.length, BASELINE_Y + 20);
        svg.rect("rule", 0, BASELINE_Y, BIN_WIDTH * counts.length, 1, "");
        for (int i = 0; i < counts.length; i++) {
            double height = (BASELINE_Y - 18.0) * counts[i] / maxCount;
            svg.rect("job", i * BIN_WIDTH + 4, BASELINE_Y - height, BIN_WIDTH - 8, height, "");
            svg.text(
                    "middle",
                    (i + 0.5) * BIN_WIDTH,
                    BASELINE_Y - height - 4,
                    counts[i] == 0 ? "" : Integer.toString(counts[i]));
            svg.text(
                    "middle",
                    (i + 0.5) * BIN_WIDTH,
                    BASELINE_Y + 15,
                    i < BIN_BOUNDS_SECONDS.size() ? "<" + BIN_BOUNDS_SECONDS.get(i) + " s" : "more");
        }
        return String.format(
                Locale.ROOT,
                "<figure><figcaption><b>%s</b><br>median %.1f s, p90 %.1f s, max %.1f s</figcaption>%s</figure>",
                title,
                percentile(sorted, 0.5),
                percentile(sorted, 0.9),
                percentile(sorted, 1),
                svg.render(title));
    }

    private static double percentile(double[] sorted, double share) {
        return sorted[(int) Math.ceil(share * sorted.length) - 1];
    }
}
