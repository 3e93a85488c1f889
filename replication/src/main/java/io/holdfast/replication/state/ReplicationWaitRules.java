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
 * Decides which pieces count when the cluster waits for replication. A compromised client can write more than the other site ever
 * accepts, so <b>a piece that a site never had is not awaited once its client is revoked</b>. Until then, waiters report
 * {@link #whose} it is. Such a piece is still kept, and replicated when possible. Immutable; for one state.
 */
public final class ReplicationWaitRules {
    /** What ends the wait. */
    public static final String ADVICE =
            "If a stolen client has written too much, revoke it, and nothing waits for its backups:"
                    + " holdfast client revoke NAME --reason stolen";

    private static final String AGENT = "agent/";
    private static final int MOST_NAMED = 5;

    private static final DerivedValueCache.Key<Map<UUID, Long>> UNTIL =
            new DerivedValueCache.Key<>();

    private final ClusterState state;

    /** Until which second the agents of a client are revoked. */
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

    /** The clients that were ever revoked: all pieces of others are waited for. */
    public Set<UUID> revokedClients() {
        return Set.copyOf(until.keySet());
    }

    /** Until which second since 1970 the agents of each of them are revoked. */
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

    /** The same without a reference to the state, so that it can be kept under that state. */
    BiPredicate<UUID, Long> revokedSince() {
        Map<UUID, Long> known = until;
        return (client, micros) -> isRevokedSince(known, client, micros);
    }

    /** Whether the other site is to have the piece of a job that is not protected. */
    public boolean includes(JobRecord job) {
        return !isRevokedSince(job.client(), job.openedMicros());
    }

    /** Whether a site is to have the piece of a row. */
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
     * Whether it is {@link #isLeftElsewhere} and the local site is asked about. Never the reverse: DR must have all that is shown
     * DR_PROTECTED, so there such a piece loses its mark instead.
     */
    public boolean isLeftAtDr(CatalogRecord row, Site at) {
        return at == Site.LOCAL && isLeftElsewhere(row, at);
    }

    /** Whether it is a revoked client's piece that went to the other site's store while that of this one was lost. */
    public boolean isLeftElsewhere(CatalogRecord row, Site at) {
        long began = row.backupTimeMicros();
        return isRevokedSince(row.client(), began)
                && state.storageMoves().stream()
                        .filter(move -> move.servedAt() != at && move.sinceMicros() <= began)
                        .filter(move -> move.isActive() || began <= move.overMicros())
                        .anyMatch(move ->
                                move.storage().equals(Identifier.parse(row.location()).endpoint()));
    }

    /** Whose pieces these are, for display: the client with the oldest first. */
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
