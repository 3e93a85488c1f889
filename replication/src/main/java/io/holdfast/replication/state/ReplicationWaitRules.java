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
    public static final String ADVICE =
            "If a stolen client has written too much, revoke it, and nothing waits for its backups:"
                    + " holdfast client revoke NAME --reason stolen";

    private static final String AGENT = "agent/";
    private static final int MOST_NAMED = 5;

    private static final DerivedValueCache.Key<Map<UUID, Long>> UNTIL =
            new DerivedValueCache.Key<>();

    private final ClusterState state;

    /** By client, the epoch second up to which its agents are revoked. */
    private final Map<UUID, Long> until;

    /** Cheap: the revocations are read again only when they have changed. */
    public ReplicationWaitRules(ClusterState state) {
        this.state = state;
        var revocations = state.resources(Resource.Type.REVOCATION);
        this.until = revocations.derived().get(UNTIL, () -> until(revocations));
    }

    private static Map<UUID, Long> until(List<VersionedResource> revocations) {
        Map<UUID, Long> until = new HashMap<>();
        for (VersionedResource resource : revocations) {
            RevocationResource.of(resource.resource())
                    .line()
                    .ifPresent(line -> {
                        long second = line.until().getEpochSecond();
                        line.subjects().stream()
                                .filter(subject -> subject.startsWith(AGENT))
                                .flatMap(agent -> uuid(agent.substring(AGENT.length())).stream())
                                .forEach(client -> until.merge(client, second, Math::max));
                    });
        }
        return until;
    }

    /** Returns the clients that were ever revoked. All pieces of other clients are awaited. */
    public Set<UUID> revokedClients() {
        return Set.copyOf(until.keySet());
    }

    /** Returns, by client, the epoch second up to which its agents are revoked. */
    public Map<UUID, Long> revokedUntil() {
        return Map.copyOf(until);
    }

    /** Whether a client was revoked since a time, in epoch microseconds. */
    public boolean isRevokedSince(UUID client, long micros) {
        return isRevokedSince(until, client, micros);
    }

    private static boolean isRevokedSince(Map<UUID, Long> until, UUID client, long micros) {
        return micros / 1_000_000 <= until.getOrDefault(client, -1L);
    }

    /** Returns {@link #isRevokedSince} as a predicate that does not retain the state, and so can be cached. */
    BiPredicate<UUID, Long> revokedSince() {
        Map<UUID, Long> known = until;
        return (client, micros) -> isRevokedSince(known, client, micros);
    }

    /** Whether the cluster waits for an unprotected job's piece to reach the other site. */
    public boolean includes(JobRecord job) {
        return !isRevokedSince(job.client(), job.openedMicros());
    }

    /** Whether the cluster waits for a catalog row's piece to reach a site. */
    public boolean includes(CatalogRecord row, Site at) {
        if (!isRevokedSince(row.client(), row.backupTimeMicros())) {
            return true;
        }
        boolean wasProtected =
                uuid(row.optional().getOrDefault("job", ""))
                        .map(id ->
                                state.job(id)
                                        .map(JobRecord::isProtected)
                                        .orElseGet(() -> state.isForgotten(id)))
                        .orElse(true);
        return wasProtected && !isLeftAtDr(row, at);
    }

    /**
     * Like {@link #isLeftElsewhere}, for the local site only. DR must have every DR_PROTECTED piece, so in the reverse case the
     * piece loses that mark instead.
     */
    public boolean isLeftAtDr(CatalogRecord row, Site at) {
        return at == Site.LOCAL && isLeftElsewhere(row, at);
    }

    /** Whether the row is a revoked client's piece that went to the other site's store while the store of {@code site} was lost. */
    public boolean isLeftElsewhere(CatalogRecord row, Site at) {
        long began = row.backupTimeMicros();
        return isRevokedSince(row.client(), began)
                && state.storageMoves().stream()
                        .filter(move -> move.servedAt() != at && move.sinceMicros() <= began)
                        .filter(move -> move.isActive() || began <= move.overMicros())
                        .anyMatch(move ->
                                move.storage().equals(Identifier.parse(row.location()).endpoint()));
    }

    /** Describes how many of the pieces each client has, starting with the client that has the oldest. */
    public static String whose(List<CatalogRecord> rows) {
        Map<String, Integer> byClient = new LinkedHashMap<>();
        rows.stream()
                .sorted(Comparator.comparingLong(CatalogRecord::backupTimeMicros))
                .forEach(row -> byClient.merge(row.clientName(), 1, Integer::sum));
        return byClient.entrySet().stream()
                        .limit(MOST_NAMED)
                        .map(client -> client.getValue() + " of client " + client.getKey())
                        .collect(Collectors.joining(", "))
                + (byClient.size() > MOST_NAMED ? ", and some of others" : "");
    }

    private static Optional<UUID> uuid(String text) {
        try {
            return Optional.of(UUID.fromString(text));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }
}
