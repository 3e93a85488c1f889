package io.holdfast.node.service.owners;

import io.holdfast.node.api.OwnerApi;
import io.holdfast.node.health.HealthChecks.Fact;
import io.holdfast.node.health.OwnerHealthChecks.Topic;
import io.holdfast.node.state.ClientOwnership;
import io.holdfast.node.state.OwnerPortalData;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.state.StateResources;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.DerivedValueCache;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Resource;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Collects the health facts about data owners and portals. Recomputed when those resources change, and every minute. Thread-safe. */
public final class OwnerHealthCollector {
    /** How long before a portal's certificate expires to report it. */
    private static final Duration EXPIRY_WARNING_PERIOD = Duration.ofDays(30);

    private static final Duration CACHE_TTL = Duration.ofMinutes(1);
    private static final List<Resource.Type> INPUT_TYPES = List.of(
            Resource.Type.OWNER,
            Resource.Type.OWNER_NOTE,
            Resource.Type.VERDICT,
            Resource.Type.ACCOUNT,
            Resource.Type.PORTAL);

    /** The cache entry is attached to the client list, so a client change invalidates it. */
    private static final DerivedValueCache.Key<CachedFacts> CACHE_KEY = new DerivedValueCache.Key<>();

    /** @param inputs the lists of {@link #INPUT_TYPES}, compared by identity */
    private record CachedFacts(List<? extends List<VersionedResource>> inputs, Instant at, List<Fact> facts) {}

    private OwnerHealthCollector() {}

    /** Returns the facts for status and alerts. */
    @SuppressWarnings("ReferenceEquality") // a changed list is a new instance
    public static Stream<Fact> of(ClusterState state, Instant now) {
        List<? extends List<VersionedResource>> lists =
                INPUT_TYPES.stream().map(state::resources).toList();
        return state
                .resources(Resource.Type.CLIENT)
                .derived()
                .get(
                        CACHE_KEY,
                        before -> Duration.between(before.at(), now).abs().compareTo(CACHE_TTL) < 0
                                && IntStream.range(0, lists.size())
                                        .allMatch(i ->
                                                lists.get(i) == before.inputs().get(i)),
                        () -> new CachedFacts(lists, now, collect(state, now)))
                .facts()
                .stream();
    }

    private static List<Fact> collect(ClusterState state, Instant now) {
        return Stream.of(
                        RestoreTestVerdicts.healthFacts(state, now),
                        unansweredMessages(state),
                        declinedHandovers(state),
                        ownersWithoutUsers(state),
                        expiringPortals(state, now))
                .flatMap(some -> some)
                .toList();
    }

    private static Stream<StateQueries.Client> activeClients(ClusterState state, Stream<UUID> ids) {
        StateQueries queries = StateQueries.of(state);
        return ids.flatMap(id -> queries.client(id).stream())
                .filter(client -> !client.view().retired());
    }

    /** Reports unanswered messages, unless the owner has since approved a restore test. */
    private static Stream<Fact> unansweredMessages(ClusterState state) {
        StateQueries queries = StateQueries.of(state);
        List<Fact> facts = new ArrayList<>();
        for (var last : new TreeMap<>(OwnerPortalData.newestMessages(state)).entrySet()) {
            long sent = last.getValue().at().micros();
            if (last.getValue().ofOwner()
                    && RestoreTestVerdicts.of(state, last.getKey()).stream()
                            .filter(RestoreTestVerdicts::isSatisfied)
                            .noneMatch(v -> RestoreTestVerdicts.beganMicros(v) > sent)) {
                queries.client(last.getKey()).ifPresent(c -> facts.add(new Fact.OfOwners(Topic.ASKS, c.name(), sent)));
            }
        }
        return facts.stream();
    }

    private static Stream<Fact> declinedHandovers(ClusterState state) {
        return activeClients(state, OwnerPortalData.declinedClients(state))
                .filter(client -> OwnerPortalData.pendingHandover(
                                state, state.resource(client.id()).orElseThrow().resource())
                        .map(OwnerApi.Handover::declinedBy)
                        .isPresent())
                .map(client -> new Fact.OfOwners(Topic.DECLINED, client.name(), 0));
    }

    private static Stream<Fact> ownersWithoutUsers(ClusterState state) {
        return state.resources(Resource.Type.OWNER).stream()
                .map(owner -> ClientOwnership.read(owner))
                .filter(owner -> ClientOwnership.portalUsers(state, owner).isEmpty()
                        && activeClients(state, ClientOwnership.clientsOfOwner(state, owner.name()).stream())
                                .findAny()
                                .isPresent())
                .map(owner -> new Fact.OfOwners(Topic.ORPHANED, owner.name(), 0));
    }

    private static Stream<Fact> expiringPortals(ClusterState state, Instant now) {
        return StateResources.all(state, Resource.Type.PORTAL)
                .flatMap(portal -> certificateExpiry(portal)
                        .filter(end -> end.isBefore(now.plus(EXPIRY_WARNING_PERIOD)))
                        .<Fact>map(end -> new Fact.OfOwners(Topic.PORTAL_ENDS, portal.name(), Micros.of(end)))
                        .stream());
    }

    private static Optional<Instant> certificateExpiry(Resource portal) {
        try {
            return Optional.of(Instant.parse(portal.info().getOrDefault("until", "")));
        } catch (DateTimeParseException e) {
            return Optional.empty(); // the value was not written by a Holdfast command
        }
    }
}
