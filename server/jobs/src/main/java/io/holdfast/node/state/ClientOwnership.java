package io.holdfast.node.state;

import com.google.common.hash.Hashing;
import io.holdfast.common.Uuids;
import io.holdfast.node.api.Caller;
import io.holdfast.node.init.UserAccount;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.DerivedValueCache;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.OwnerResource;
import io.holdfast.standard.Resource;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Looks up the owners of a client, and the jobs that they have requested. Pure. */
public final class ClientOwnership {
    /** Keys of values that are cached until the underlying resource or resource list changes. */
    private static final DerivedValueCache.Key<OwnerResource> PARSED_OWNER_KEY = new DerivedValueCache.Key<>();

    private static final DerivedValueCache.Key<Boolean> IS_OWNER_KEY = new DerivedValueCache.Key<>();
    private static final DerivedValueCache.Key<Map<String, List<String>>> OWNERS_BY_PERSON_KEY =
            new DerivedValueCache.Key<>();
    private static final DerivedValueCache.Key<Map<String, List<UUID>>> CLIENTS_BY_OWNER_KEY =
            new DerivedValueCache.Key<>();

    private ClientOwnership() {}

    /** The typed view of an owner's resource. */
    public static OwnerResource read(VersionedResource owner) {
        return owner.derived().get(PARSED_OWNER_KEY, () -> OwnerResource.of(owner.resource()));
    }

    /** The resource of the owner that a client names. */
    public static Optional<VersionedResource> resourceOf(ClusterState state, Resource client) {
        return state.resource(Resource.Type.OWNER, client.info().getOrDefault("owner", ""));
    }

    /** The names of the owners that each person acts for. */
    public static Map<String, List<String>> ownersByPerson(ClusterState state) {
        var owners = state.resources(Resource.Type.OWNER);
        return owners.derived().get(OWNERS_BY_PERSON_KEY, () -> indexByPerson(owners));
    }

    private static Map<String, List<String>> indexByPerson(List<VersionedResource> owners) {
        Map<String, List<String>> all = new HashMap<>();
        for (VersionedResource one : owners) {
            for (String person : read(one).people()) {
                all.computeIfAbsent(person, _ -> new ArrayList<>())
                        .add(read(one).name());
            }
        }
        return all;
    }

    /** The clients that name an owner. */
    public static List<UUID> clientsOfOwner(ClusterState state, String owner) {
        var clients = state.resources(Resource.Type.CLIENT);
        Function<Resource, String> ownerOf = client -> client.info().getOrDefault("owner", "");
        var byOwner = Collectors.groupingBy(ownerOf, Collectors.mapping(Resource::id, Collectors.toList()));
        return clients.derived()
                .get(
                        CLIENTS_BY_OWNER_KEY,
                        () -> clients.stream().map(VersionedResource::resource).collect(byOwner))
                .getOrDefault(owner, List.of());
    }

    /** The clients of all owners that a person acts for. */
    public static List<UUID> clientsOf(ClusterState state, String person) {
        return ownersByPerson(state).getOrDefault(person, List.of()).stream()
                .flatMap(owner -> clientsOfOwner(state, owner).stream())
                .toList();
    }

    /** Returns queries for the current caller. For a data owner, they list only that person's clients. */
    public static StateQueries queriesForCaller(ClusterState state) {
        StateQueries all = StateQueries.of(state);
        return Caller.current()
                .filter(caller -> caller.rights().isOwner())
                .map(owner -> all.restrictedTo(clientsOf(state, owner.id())))
                .orElse(all);
    }

    /** The account of a person, if it is that of a data owner. */
    public static Optional<Resource> ownerAccount(ClusterState state, String person) {
        return state.resource(Resource.Type.ACCOUNT, person)
                .filter(account -> account.derived()
                        .get(
                                IS_OWNER_KEY,
                                () -> UserAccount.of(account.resource()).isDataOwner()))
                .map(VersionedResource::resource);
    }

    /** Whether an owner's name is that of an operator or a console user, as it is for a client that was added without an owner. */
    public static boolean isStaff(ClusterState state, String owner) {
        return state.resource(Resource.Type.OPERATOR, owner).isPresent()
                || (state.resource(Resource.Type.ACCOUNT, owner).isPresent()
                        && ownerAccount(state, owner).isEmpty());
    }

    /** Returns an owner's people who have a portal account. */
    public static List<String> portalUsers(ClusterState state, OwnerResource owner) {
        return owner.people().stream()
                .filter(person -> ownerAccount(state, person).isPresent())
                .toList();
    }

    /** Returns a client's owner; empty if no owner of that name exists. */
    public static Optional<OwnerResource> ownerOf(ClusterState state, Resource client) {
        return resourceOf(state, client).map(ClientOwnership::read);
    }

    /** Whether somebody is a data owner, and acts for the owner of a client. */
    public static boolean owns(ClusterState state, Caller caller, UUID client) {
        return caller.rights().isOwner()
                && StateResources.find(state, Resource.Type.CLIENT, client)
                        .flatMap(resource -> ownerOf(state, resource))
                        .filter(owner -> owner.people().contains(caller.id()))
                        .isPresent();
    }

    /**
     * Derives the job id for an owner's operation. The last 32 bits are a hash of the rest and of the client, so every node can
     * recognize such a job, and an owner cannot take another job's id.
     */
    public static UUID jobId(UUID operation, UUID client) {
        long high = operation.getMostSignificantBits();
        long low = operation.getLeastSignificantBits() & ~0xffff_ffffL;
        int mark = Hashing.sha256()
                .hashString(client + " " + new UUID(high, low), StandardCharsets.UTF_8)
                .asInt();
        return new UUID(high, low | Integer.toUnsignedLong(mark));
    }

    /** Whether a data owner requested this job, or the job that it continues. */
    public static boolean isOwnerJob(JobRecord job) {
        return isOwnerJob(job.continues().orElse(job.id()), job.client());
    }

    /** Whether a job id was derived by {@link #jobId}; works before the job is opened. */
    public static boolean isOwnerJob(UUID job, UUID client) {
        return job.equals(jobId(job, client));
    }

    /** Returns the client whose data a job handles: for a restore, the client whose backup it reads. */
    public static UUID sourceClientOf(JobRecord job) {
        return job.isRestore() ? sourceClientOf(job.input()).orElse(job.client()) : job.client();
    }

    /** Returns the client whose backup a restore's input reads. Its id is the last segment of the storage path. */
    public static Optional<UUID> sourceClientOf(Identifier input) {
        return Uuids.parse(input.location().substring(input.location().lastIndexOf('/') + 1));
    }
}
