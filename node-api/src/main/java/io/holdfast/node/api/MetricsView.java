package io.holdfast.node.api;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The metrics of one node.
 *
 * @param metrics sorted as they should be read; names are unique
 */
public record MetricsView(List<Metric> metrics) {
    public MetricsView {
        metrics = List.copyOf(metrics);
    }

    /** The type of a metric. */
    public enum Kind {
        /** A value that can rise and fall. */
        GAUGE,
        /** A value that only rises while the process runs. The text format appends {@code _total} to its name. */
        COUNTER
    }

    /**
     * One metric.
     *
     * @param name as in {@code holdfast_rpo_at_risk_seconds}
     * @param help one sentence
     * @param kind whether it may fall
     * @param samples at least one; each with the same labels
     */
    public record Metric(String name, String help, Kind kind, List<Sample> samples) {
        public Metric {
            samples = List.copyOf(samples);
        }
    }

    /**
     * One value of a metric.
     *
     * @param labels distinguish it from the metric's other samples
     * @param value the current value
     */
    public record Sample(Map<String, String> labels, double value) {
        public Sample {
            labels = Collections.unmodifiableMap(new TreeMap<>(labels));
        }
    }
}
