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
 * @param storage the address that identifiers have for it, at its site: that of the storage which it once was
 * @param map by which chunks are sent
 * @param next the map that members fetch their shares for, before it becomes {@code map}
 * @param leaving in neither map, but they may still have chunks that nobody else has
 */
public record PoolResource(
        Endpoint storage, PoolMap map, Optional<PoolMap> next, List<Member> leaving) {
    /** Copies the list. */
    public PoolResource {
        leaving = List.copyOf(leaving);
    }

    /** What a single storage is before it gets company. */
    public static PoolResource of(Member only) {
        return new PoolResource(
                only.endpoint(),
                PoolMap.of(1, List.of(only), PoolMap.RENDEZVOUS),
                Optional.empty(),
                List.of());
    }

    /** The map whose shares the members are to have. */
    public PoolMap goal() {
        return next.orElse(map);
    }

    /** Everybody who may have a chunk of it. */
    public List<Member> members() {
        return Stream.of(map.members(), goal().members(), leaving)
                .flatMap(List::stream)
                .distinct()
                .toList();
    }

    /** The member of this id. */
    public Optional<Member> member(String node) {
        return members().stream().filter(member -> member.node().equals(node)).findFirst();
    }

    /** Whether a node is to be a member, and has never been sent anything. */
    public boolean isJoining(String node) {
        return goal().nodes().contains(node)
                && !map.nodes().contains(node)
                && leaving.stream().noneMatch(member -> member.node().equals(node));
    }

    /** {@code steady}, {@code moving} or {@code draining}. */
    public String state() {
        return next.isPresent() ? "moving" : leaving.isEmpty() ? "steady" : "draining";
    }

    /** With these members as its goal, also while another change is in progress. */
    public PoolResource wish(List<Member> wished, PoolMap.Placer placer) {
        if (Set.copyOf(wished).equals(Set.copyOf(goal().members()))) {
            return this;
        }
        return new PoolResource(
                storage,
                map,
                Optional.of(PoolMap.of(goal().version() + 1, wished, placer)),
                leaving);
    }

    /** Once the members of the next map have their shares: chunks are sent by it. */
    public PoolResource switched() {
        PoolMap goal = goal();
        return new PoolResource(
                storage,
                goal,
                Optional.empty(),
                members().stream().filter(member -> !goal.members().contains(member)).toList());
    }

    /** Once nobody needs those who leave. */
    public PoolResource drained() {
        return new PoolResource(storage, map, next, List.of());
    }

    /** Reads a resource. @throws FormatException naming the resource and the key */
    public static PoolResource of(Resource resource) {
        ResourceInfo info = ResourceInfo.of(resource, Resource.Type.POOL);
        return new PoolResource(
                Endpoint.parse(resource.name()),
                info.parse("map", PoolMap::parse),
                Optional.ofNullable(resource.info().get("next")).map(PoolMap::parse),
                Member.parse(resource.info().getOrDefault("leaving", "")));
    }

    /** The resource of this view. */
    public Resource toResource(UUID id) {
        return ResourceInfo.resource(id, Resource.Type.POOL, storage.toString(), info());
    }

    private Map<String, String> info() {
        Map<String, String> info = new TreeMap<>(Map.of("map", map.print()));
        next.ifPresent(to -> info.put("next", to.print()));
        if (!leaving.isEmpty()) {
            info.put("leaving", Member.print(leaving));
        }
        return info;
    }

    /** All of it in one text: two members agree on the pool when theirs are equal. A version alone may be given twice, after a failover. */
    public String print() {
        return info().entrySet().stream()
                .map(field -> field.getKey() + " " + field.getValue())
                .collect(Collectors.joining("\n"));
    }
}
