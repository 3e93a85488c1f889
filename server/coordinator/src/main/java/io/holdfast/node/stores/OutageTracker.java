package io.holdfast.node.stores;

import io.holdfast.node.health.HealthChecks.Fact;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Site;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Tracks since when each storage or catalog has not answered this node. Thread-safe. */
public final class OutageTracker {
    private final String serviceType;
    private volatile List<Fact.Unanswered> outages = List.of();

    /** @param serviceType {@code storage} or {@code catalog} */
    public OutageTracker(String serviceType) {
        this.serviceType = serviceType;
    }

    /** Records the endpoints that did not respond in a full round. The others have answered, or are not in use any more. */
    public synchronized void update(Map<Endpoint, Site> unreachable, long nowMicros) {
        Map<Endpoint, Long> since = new HashMap<>();
        outages.forEach(f -> since.put(f.endpoint(), Math.min(f.sinceMicros(), nowMicros)));
        outages = unreachable.entrySet().stream()
                .map(s -> new Fact.Unanswered(
                        serviceType, s.getKey(), s.getValue(), since.getOrDefault(s.getKey(), nowMicros)))
                .toList();
    }

    /** The endpoints that did not respond in the latest round. */
    public List<Fact.Unanswered> facts() {
        return outages;
    }
}
