package io.holdfast.standard;

import io.holdfast.standard.PoolMap.Member;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The typed view of a resource of type {@code pool}: the storages of one site that serve as one. The leader writes it, from a
 * device's configuration. A change has three steps: {@link #wish}, {@link #switched}, {@link #drained}.
 *
 * @param storage the pool's address in identifiers: that of the single storage from which it grew
 * @param map the map that routes chunks now
 * @param next the pending map, which replaces {@code map} once members have fetched their shares
 * @param leaving former members that may still hold the only copy of some chunks
 */
public record PoolResource(Endpoint storage, PoolMap map, Optional<PoolMap> next, List<Member> leaving) {
    public PoolResource {
        leaving = List.copyOf(leaving);
    }

    /** Returns a pool with a single member. */
    public static PoolResource of(Member only) {
        return new PoolResource(
                only.endpoint(), PoolMap.of(1, List.of(only), PoolMap.RENDEZVOUS), Optional.empty(), List.of());
    }

    /** Returns the target map: the pending one during a rebalance, otherwise the current one. */
    public PoolMap goal() {
        return next.orElse(map);
    }

    /** Returns every member that may hold chunks: current, joining and leaving. */
    public List<Member> members() {
        return Stream.of(map.members(), goal().members(), leaving)
                .flatMap(List::stream)
                .distinct()
                .toList();
    }

    public Optional<Member> member(String node) {
        return members().stream().filter(member -> member.node().equals(node)).findFirst();
    }

    /** Whether the node is only in the pending map, so that no chunks have been routed to it yet. */
    public boolean isJoining(String node) {
        return goal().nodes().contains(node)
                && !map.nodes().contains(node)
                && leaving.stream().noneMatch(member -> member.node().equals(node));
    }

    /** {@code steady}, {@code moving} or {@code draining}. */
    public String state() {
        return next.isPresent() ? "moving" : leaving.isEmpty() ? "steady" : "draining";
    }

    /** Returns a copy that rebalances towards the given members, replacing any pending map. */
    public PoolResource wish(List<Member> targetMembers, PoolMap.Placer placer) {
        if (Set.copyOf(targetMembers).equals(Set.copyOf(goal().members()))) {
            return this;
        }
        return new PoolResource(
                storage, map, Optional.of(PoolMap.of(goal().version() + 1, targetMembers, placer)), leaving);
    }

    /** Returns a copy with the pending map made current. Call once its members have fetched their shares. */
    public PoolResource switched() {
        PoolMap goal = goal();
        return new PoolResource(
                storage,
                goal,
                Optional.empty(),
                members().stream()
                        .filter(member -> !goal.members().contains(member))
                        .toList());
    }

    /** Returns a copy without the leaving members. Call once their chunks are no longer needed. */
    public PoolResource drained() {
        return new PoolResource(storage, map, next, List.of());
    }

    public static PoolResource of(Resource resource) {
        ResourceInfo info = ResourceInfo.of(resource, Resource.Type.POOL);
        return new PoolResource(
                Endpoint.parse(resource.name()),
                info.parse("map", PoolMap::parse),
                Optional.ofNullable(resource.info().get("next")).map(PoolMap::parse),
                Member.parse(resource.info().getOrDefault("leaving", "")));
    }

    public Resource toResource(UUID id) {
        return ResourceInfo.newResource(id, Resource.Type.POOL, storage.toString(), toFields());
    }

    private Map<String, String> toFields() {
        Map<String, String> info = new TreeMap<>(Map.of("map", map.print()));
        next.ifPresent(to -> info.put("next", to.print()));
        if (!leaving.isEmpty()) {
            info.put("leaving", Member.print(leaving));
        }
        return info;
    }

    /**
     * Returns the whole layout as text, which members compare to check that they agree. The version is not enough, because a
     * failover can reuse one.
     */
    public String print() {
        return toFields().entrySet().stream()
                .map(field -> field.getKey() + " " + field.getValue())
                .collect(Collectors.joining("\n"));
    }
}
