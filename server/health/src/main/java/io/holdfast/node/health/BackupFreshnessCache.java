package io.holdfast.node.health;

import io.holdfast.node.api.Glance;
import io.holdfast.node.health.HealthChecks.Fact;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.DerivedValueCache;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * Caches {@link BackupFreshness#facts}, which looks at every client. Pages share one result while the cluster state is unchanged,
 * so they may show an overdue backup up to half a minute later than a command. Thread-safe.
 */
public final class BackupFreshnessCache {
    private static final Duration KEPT = Duration.ofSeconds(30);
    private static final DerivedValueCache.Key<Found> FOUND = new DerivedValueCache.Key<>();

    private record Found(Instant at, List<Fact> facts) {}

    private BackupFreshnessCache() {}

    public static List<Fact> of(StateQueries lookup, Instant now) {
        if (lookup.isNarrowed()) {
            return BackupFreshness.facts(lookup, now);
        }
        return lookup.state()
                .derived()
                .get(
                        FOUND,
                        found ->
                                Glance.isCurrent()
                                        && Duration.between(found.at(), now).abs().compareTo(KEPT)
                                                < 0,
                        () -> new Found(now, List.copyOf(BackupFreshness.facts(lookup, now))))
                .facts();
    }
}
