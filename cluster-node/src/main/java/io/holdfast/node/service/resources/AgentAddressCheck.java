package io.holdfast.node.service.resources;

import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.DeviceResource;
import io.holdfast.standard.Resource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Checks that no two clients' agents listen at the same address. A retired client's address may be reused. */
final class AgentAddressCheck {
    static final String CONFLICT_HINT =
            "Give each agent an address of its own, or retire the other client; see: holdfast client list";

    private final Map<String, List<Resource>> clientsByAddress = new HashMap<>();

    /** Addresses that still name the storage or catalog of a node that has moved. */
    private final Map<String, String> movedNodesByAddress = new HashMap<>();

    AgentAddressCheck(ClusterState state) {
        StateQueries queries = StateQueries.of(state);
        Stream.concat(queries.devices().stream().map(DeviceResource::storage), queries.catalogAddresses().stream())
                .forEach(at -> state.mbr()
                        .flatMap(mbr -> mbr.nodeAt(at.host()))
                        .filter(node -> !node.host().equals(at.host()))
                        .ifPresent(node -> movedNodesByAddress.put(at.toString(), node.id())));
        state.resources(Resource.Type.CLIENT)
                .forEach(r -> addressesOf(r.resource())
                        .forEach(a -> clientsByAddress
                                .computeIfAbsent(a, _ -> new ArrayList<>())
                                .add(r.resource())));
    }

    /**
     * Describes a conflict between the client's new addresses and those in use, if there is one.
     *
     * @param old the client's previous version, whose addresses it may keep
     */
    Optional<String> findConflict(Optional<Resource> old, Resource client) {
        Set<String> kept = old.map(AgentAddressCheck::addressesOf).orElse(Set.of());
        return addressesOf(client).stream()
                .filter(a -> !kept.contains(a))
                .sorted()
                .flatMap(a -> clientsByAddress.getOrDefault(a, List.of()).stream()
                        .filter(other -> !other.id().equals(client.id()))
                        .map(other -> "address %s is already used by client %s".formatted(a, other.name())))
                .findFirst()
                .or(() -> Optional.ofNullable(client.info().get("address"))
                        .filter(a -> !kept.contains(a)
                                && addressesOf(client).contains(a)
                                && movedNodesByAddress.containsKey(a))
                        .map(a -> "address %s still stands for node %s, which has moved; use another port"
                                .formatted(a, movedNodesByAddress.get(a))));
    }

    private static Set<String> addressesOf(Resource client) {
        if (client.type() != Resource.Type.CLIENT
                || client.info().getOrDefault("retired", "").equals("true")) {
            return Set.of();
        }
        return Stream.of("address", "drAddress")
                .map(key -> client.info().getOrDefault(key, ""))
                .filter(a -> !a.isEmpty())
                .collect(Collectors.toSet());
    }
}
