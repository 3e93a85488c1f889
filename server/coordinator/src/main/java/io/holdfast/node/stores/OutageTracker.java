package io.holdfast.node.stores;

import io.holdfast.node.health.HealthChecks.Fact;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Site;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Tracks since when each storage or catalog has not answered this node. Thread-safe. */
public final class OutageTracker {
    private final String type;
    private volatile List<Fact.Unanswered> known = List.of();

    /** @param type {@code storage} or {@code catalog} */
    public OutageTracker(String type) {
        this.type = type;
    }

    /** Records the endpoints that did not respond in a full round. The others have answered, or are not in use any more. */
    public synchronized void round(Map<Endpoint, Site> silent, long nowMicros) {
        Map<Endpoint, Long> since = new HashMap<>();
        known.forEach(f -> since.put(f.endpoint(), Math.min(f.sinceMicros(), nowMicros)));
        known =
                silent.entrySet().stream()
                        .map(s ->
                                new Fact.Unanswered(
                                        type,
                                        s.getKey(),
                                        s.getValue(),
                                        since.getOrDefault(s.getKey(), nowMicros)))
                        .toList();
    }

    /** The endpoints that did not respond in the latest round. */
    public List<Fact.Unanswered> facts() {
        return known;
    }
}
