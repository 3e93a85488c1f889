package io.holdfast.harness.report;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/** A figure that counts times in bins of growing width. */
final class Histogram {
    /** The bins' upper bounds, in seconds. A last bin has the rest. */
    private static final List<Integer> BOUNDS = List.of(1, 2, 5, 10, 20, 40);

    private static final int BIN = 40;
    private static final int BASE = 110;

    private Histogram() {}

    static String render(String title, double[] seconds) {
        double[] sorted = Arrays.stream(seconds).sorted().toArray();
        if (sorted.length == 0) {
            return "<figure><figcaption><b>"
                    + title
                    + "</b><br>not measured in this run</figcaption></figure>";
        }
        int[] counts = new int[BOUNDS.size() + 1];
        for (double value : sorted) {
            counts[(int) BOUNDS.stream().filter(bound -> value >= bound).count()]++;
        }
        int most = Arrays.stream(counts).max().orElseThrow();
        Svg svg = new Svg(BIN * counts.length, BASE + 20);
        svg.rect("rule", 0, BASE, BIN * counts.length, 1, "");
        for (int i = 0; i < counts.length; i++) {
            double height = (BASE - 18.0) * counts[i] / most;
            svg.rect("job", i * BIN + 4, BASE - height, BIN - 8, height, "");
            svg.text(
                    "middle",
                    (i + 0.5) * BIN,
                    BASE - height - 4,
                    counts[i] == 0 ? "" : Integer.toString(counts[i]));
            svg.text(
                    "middle",
                    (i + 0.5) * BIN,
                    BASE + 15,
                    i < BOUNDS.size() ? "<" + BOUNDS.get(i) + " s" : "more");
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
