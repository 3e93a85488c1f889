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
    private static final Duration CACHE_TTL = Duration.ofSeconds(30);
    private static final DerivedValueCache.Key<CachedFacts> CACHE_KEY = new DerivedValueCache.Key<>();

    private record CachedFacts(Instant at, List<Fact> facts) {}

    private BackupFreshnessCache() {}

    public static List<Fact> facts(StateQueries queries, Instant now) {
        if (queries.isRestricted()) {
            return BackupFreshness.facts(queries, now);
        }
        return queries.state()
                .derived()
                .get(
                        CACHE_KEY,
                        found -> Glance.isCurrent()
                                && Duration.between(found.at(), now).abs().compareTo(CACHE_TTL) < 0,
                        () -> new CachedFacts(now, List.copyOf(BackupFreshness.facts(queries, now))))
                .facts();
    }
}
