package io.holdfast.node.state;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.DerivedValueCache;
import io.holdfast.standard.AbsentMember;
import io.holdfast.standard.DeviceResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.PoolMap;
import io.holdfast.standard.PoolResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Queries on the cluster state about storage pools. Pure. */
public final class PoolQueries {
    /** Caches the parsed pools until the list of pool resources changes. */
    private static final DerivedValueCache.Key<List<PoolResource>> CACHE_KEY = new DerivedValueCache.Key<>();

    private PoolQueries() {}

    /** Returns the pools of both sites. */
    public static List<PoolResource> all(ClusterState state) {
        var all = state.resources(Resource.Type.POOL);
        return all.derived()
                .get(
                        CACHE_KEY,
                        () -> all.stream()
                                .map(one -> PoolResource.of(one.resource()))
                                .toList());
    }

    /** Returns the pool behind a storage address. */
    public static Optional<PoolResource> poolAt(ClusterState state, Endpoint storage) {
        return all(state).stream()
                .filter(pool -> pool.storage().equals(storage))
                .findFirst();
    }

    /** The members of a pool that the leader has recorded as absent. */
    public static List<AbsentMember> absentMembers(ClusterState state, PoolResource pool) {
        return state.resource(Resource.Type.POOL, pool.storage().toString())
                .map(stored -> AbsentMember.of(stored.resource()))
                .orElse(List.of());
    }

    /** Returns the placement map for a storage address; empty if the store at that address is the only member. */
    public static Optional<PoolMap> poolMap(ClusterState state, Endpoint storage) {
        return poolAt(state, storage)
                .map(PoolResource::map)
                .filter(map -> map.members().size() > 1
                        || !map.members().getFirst().endpoint().equals(storage));
    }

    /** Returns every store that may hold data of a storage address. */
    public static List<Endpoint> stores(ClusterState state, Endpoint storage) {
        return poolAt(state, storage)
                .map(pool ->
                        pool.members().stream().map(PoolMap.Member::endpoint).toList())
                .orElse(List.of(storage));
    }

    /** Returns the pool that a store is a member of, or else the pool named by its address. */
    public static Optional<PoolResource> ofStore(ClusterState state, Endpoint store) {
        for (PoolResource pool : all(state)) {
            if (pool.members().stream().anyMatch(member -> member.endpoint().equals(store))) {
                return Optional.of(pool);
            }
        }
        return poolAt(state, store);
    }

    /** Whether a store is on its way out of its pool, and so gets no new piece. */
    public static boolean isLeaving(ClusterState state, Endpoint store) {
        return ofStore(state, store).stream()
                .flatMap(pool -> pool.leaving().stream())
                .anyMatch(member -> member.endpoint().equals(store));
    }

    /** Returns the storage address under which a store is used; empty if it has left the pool named by its own address. */
    public static Optional<Endpoint> storageAddressOf(ClusterState state, Endpoint store) {
        Endpoint name = ofStore(state, store).map(PoolResource::storage).orElse(store);
        return Optional.of(name).filter(_ -> stores(state, name).contains(store));
    }

    /**
     * Returns the pools that a device configures, one per site, regardless of current data placement.
     *
     * @return the members by pool address
     * @throws ApiException REFUSED for an invalid configuration
     */
    public static Map<Endpoint, List<PoolMap.Member>> configuredMembers(StateQueries queries, DeviceResource device) {
        Map<Endpoint, List<PoolMap.Member>> configured = new LinkedHashMap<>();
        for (String id : device.storages()) {
            Mbr mbr = queries.mbr();
            NodeAddress node = mbr.node(id).orElse(null);
            if (node == null || !node.roles().contains(NodeConfig.STORAGE_ROLE)) {
                throw refusal(
                        device, "there is no node " + id + " with a storage", "Add one: holdfast node add --help");
            }
            Site site = mbr.siteOf(id).orElseThrow();
            Endpoint name = queries.addressAt(device.storage(), site).orElse(null);
            if (name == null
                    || (!isAtSite(mbr, name, site)
                            && poolAt(queries.state(), name).isEmpty())) {
                throw refusal(
                        device,
                        "no node of site %s serves %s".formatted(site.word(), device.storage()),
                        "See: holdfast replication list");
            }
            Endpoint store = Endpoint.of(node.host(), name.requirePort());
            boolean ofAnotherPool = all(queries.state()).stream()
                    .anyMatch(pool ->
                            !pool.storage().equals(name) && pool.member(id).isPresent());
            boolean ofAnotherDevice = !store.equals(name)
                    && queries.devices().stream()
                            .filter(other -> !other.name().equals(device.name()))
                            .anyMatch(other ->
                                    queries.addressAt(other.storage(), site).equals(Optional.of(store)));
            if (ofAnotherPool || ofAnotherDevice) {
                throw refusal(
                        device,
                        "the storage of node " + id + " serves another device",
                        "A store belongs to one pool; see: holdfast storage pool");
            }
            List<PoolMap.Member> members = configured.computeIfAbsent(name, _ -> new ArrayList<>());
            members.add(new PoolMap.Member(id, store));
            if (members.size() > PoolMap.MAX_MEMBERS) {
                throw refusal(
                        device,
                        "a pool has at most " + PoolMap.MAX_MEMBERS + " storages",
                        "Name fewer, or make another device");
            }
        }
        return configured;
    }

    private static boolean isAtSite(Mbr mbr, Endpoint at, Site site) {
        return mbr.nodeAt(at.host()).flatMap(n -> mbr.siteOf(n.id())).equals(Optional.of(site));
    }

    /** Refuses a device whose pool configuration is impossible, or conflicts with another device's. */
    public static void requireValid(StateQueries queries, DeviceResource device) {
        Map<Endpoint, List<PoolMap.Member>> configured = configuredMembers(queries, device);
        for (DeviceResource other : queries.devices()) {
            for (Site site : List.of(Site.LOCAL, Site.DR)) {
                Optional<Endpoint> name =
                        queries.addressAt(other.storage(), site).filter(configured::containsKey);
                if (other.name().equals(device.name()) || name.isEmpty()) {
                    continue;
                }
                if (other.bucket().isPresent()) {
                    throw refusal(
                            device,
                            "device " + other.name() + " keeps the same storage in a bucket",
                            "A pool keeps nothing in a bucket");
                }
                if (other.storages().stream()
                        .anyMatch(id -> queries.mbr().siteOf(id).equals(Optional.of(site)))) {
                    throw refusal(
                            device,
                            "device %s has the same storage, and names its members".formatted(other.name()),
                            "Change that one: holdfast device set %s --storages NODES".formatted(other.name()));
                }
            }
        }
    }

    /** Returns the pools that run a grid: those with several members. */
    public static List<PoolResource> withGrid(List<PoolResource> pools) {
        return pools.stream().filter(pool -> pool.members().size() > 1).toList();
    }

    private static ApiException refusal(DeviceResource device, String reason, String advice) {
        return ApiException.refused("Refused the storages of device '" + device.name() + "': " + reason, advice);
    }
}
