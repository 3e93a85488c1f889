package io.holdfast.replication.state;

import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Resource;
import io.holdfast.standard.RevocationResource;
import io.holdfast.standard.Site;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;

/**
 * Decides which pieces count when the cluster waits for replication. A compromised client can write more than the other site
 * ever accepts, so <b>a piece that a site never had is not awaited once its client is revoked</b>. Until then, waiters name the
 * client ({@link #describeClients}). Such a piece is still kept, and replicated when possible. Immutable; for one state.
 */
public final class ReplicationWaitRules {
    /** Tells the operator how to end the wait. */
    public static final String REVOKE_ADVICE =
            "If a stolen client has written too much, revoke it, and nothing waits for its backups:"
                    + " holdfast client revoke NAME --reason stolen";

    private static final String AGENT_PREFIX = "agent/";
    private static final int MAX_LISTED_CLIENTS = 5;

    private static final DerivedValueCache.Key<Map<UUID, Long>> REVOKED_UNTIL_KEY = new DerivedValueCache.Key<>();

    private final ClusterState state;

    /** By client, the epoch second up to which its agents are revoked. */
    private final Map<UUID, Long> revokedUntil;

    /** Cheap: the revocations are read again only when they have changed. */
    public ReplicationWaitRules(ClusterState state) {
        this.state = state;
        var revocations = state.resources(Resource.Type.REVOCATION);
        this.revokedUntil = revocations.derived().get(REVOKED_UNTIL_KEY, () -> readRevocations(revocations));
    }

    private static Map<UUID, Long> readRevocations(List<VersionedResource> revocations) {
        Map<UUID, Long> revokedUntil = new HashMap<>();
        for (VersionedResource resource : revocations) {
            RevocationResource.of(resource.resource()).line().ifPresent(line -> {
                long second = line.until().getEpochSecond();
                line.subjects().stream()
                        .filter(subject -> subject.startsWith(AGENT_PREFIX))
                        .flatMap(agent -> parseUuid(agent.substring(AGENT_PREFIX.length())).stream())
                        .forEach(client -> revokedUntil.merge(client, second, Math::max));
            });
        }
        return revokedUntil;
    }

    /** Returns the clients that were ever revoked. All pieces of other clients are awaited. */
    public Set<UUID> revokedClients() {
        return Set.copyOf(revokedUntil.keySet());
    }

    /** Returns, by client, the epoch second up to which its agents are revoked. */
    public Map<UUID, Long> revokedUntil() {
        return Map.copyOf(revokedUntil);
    }

    /** Whether a client was revoked since a time, in epoch microseconds. */
    public boolean isRevokedSince(UUID client, long micros) {
        return isRevokedSince(revokedUntil, client, micros);
    }

    private static boolean isRevokedSince(Map<UUID, Long> revokedUntil, UUID client, long micros) {
        return micros / 1_000_000 <= revokedUntil.getOrDefault(client, -1L);
    }

    /** Returns {@link #isRevokedSince} as a predicate that does not retain the state, and so can be cached. */
    BiPredicate<UUID, Long> revokedSince() {
        Map<UUID, Long> known = revokedUntil;
        return (client, micros) -> isRevokedSince(known, client, micros);
    }

    /** Whether the cluster waits for an unprotected job's piece to reach the other site. */
    public boolean isAwaited(JobRecord job) {
        return !isRevokedSince(job.client(), job.openedMicros());
    }

    /** Whether the cluster waits for a catalog row's piece to reach a site. */
    public boolean isAwaited(CatalogRecord row, Site site) {
        if (!isRevokedSince(row.client(), row.backupTimeMicros())) {
            return true;
        }
        boolean wasProtected = parseUuid(row.optional().getOrDefault("job", ""))
                .map(id -> state.job(id).map(JobRecord::isProtected).orElseGet(() -> state.isJobDropped(id)))
                .orElse(true);
        return wasProtected && !isLeftAtDr(row, site);
    }

    /**
     * Like {@link #isLeftElsewhere}, for the local site only. DR must have every DR_PROTECTED piece, so in the reverse case the
     * piece loses that mark instead.
     */
    public boolean isLeftAtDr(CatalogRecord row, Site site) {
        return site == Site.LOCAL && isLeftElsewhere(row, site);
    }

    /** Whether the row is a revoked client's piece that went to the other site's store while the store of {@code site} was lost. */
    public boolean isLeftElsewhere(CatalogRecord row, Site site) {
        long began = row.backupTimeMicros();
        return isRevokedSince(row.client(), began)
                && state.failedOverStorages().stream()
                        .filter(move -> move.servedAt() != site && move.sinceMicros() <= began)
                        .filter(move -> move.isActive() || began <= move.overMicros())
                        .anyMatch(move -> move.storage()
                                .equals(Identifier.parse(row.location()).endpoint()));
    }

    /** Describes how many of the pieces each client has, starting with the client that has the oldest. */
    public static String describeClients(List<CatalogRecord> rows) {
        Map<String, Integer> byClient = new LinkedHashMap<>();
        rows.stream()
                .sorted(Comparator.comparingLong(CatalogRecord::backupTimeMicros))
                .forEach(row -> byClient.merge(row.clientName(), 1, Integer::sum));
        return byClient.entrySet().stream()
                        .limit(MAX_LISTED_CLIENTS)
                        .map(client -> client.getValue() + " of client " + client.getKey())
                        .collect(Collectors.joining(", "))
                + (byClient.size() > MAX_LISTED_CLIENTS ? ", and some of others" : "");
    }

    private static Optional<UUID> parseUuid(String text) {
        try {
            return Optional.of(UUID.fromString(text));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }
}
