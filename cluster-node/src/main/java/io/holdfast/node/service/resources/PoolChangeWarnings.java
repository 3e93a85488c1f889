package io.holdfast.node.service.resources;

import io.holdfast.node.state.PoolQueries;
import io.holdfast.node.state.StateQueries;
import io.holdfast.standard.DeviceResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.PoolMap;
import io.holdfast.standard.Site;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Warns about the pool members that a device's new list of storages omits. Pure. */
final class PoolChangeWarnings {
    private PoolChangeWarnings() {}

    /** Returns at most one warning per device and site. */
    static List<String> of(StateQueries before, StateQueries after) {
        List<String> lines = new ArrayList<>();
        for (DeviceResource device : after.devices()) {
            List<String> old = before.devices().stream()
                    .filter(one -> one.name().equals(device.name()))
                    .flatMap(one -> one.storages().stream())
                    .toList();
            for (Site site : List.of(Site.LOCAL, Site.DR)) {
                List<String> configured = nodesAt(after, site, device.storages());
                if (!configured.equals(nodesAt(after, site, old))) {
                    after.addressAt(device.storage(), site)
                            .flatMap(pool -> warning(site, members(before, pool), configured))
                            .ifPresent(note -> lines.add("Device " + device.name() + ": " + note));
                }
            }
        }
        return lines;
    }

    private static Optional<String> warning(Site site, List<String> members, List<String> configured) {
        List<String> left =
                members.stream().filter(node -> !configured.contains(node)).toList();
        if (left.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(
                configured.isEmpty()
                        ? "no node of site %s is named, so the pool there is unchanged, with %s. To change it, name the members that it should have."
                                .formatted(site.word(), String.join(", ", members))
                        : "the pool of site %s loses %s, and all its backups will be on %s. --storages names every member, also those that stay."
                                .formatted(site.word(), String.join(", ", left), String.join(", ", configured)));
    }

    private static List<String> nodesAt(StateQueries queries, Site site, List<String> nodes) {
        return nodes.stream()
                .filter(node -> queries.mbr().siteOf(node).equals(Optional.of(site)))
                .toList();
    }

    /** Returns the pool's target members, or the node of a storage that is not a pool. */
    private static List<String> members(StateQueries queries, Endpoint storage) {
        return PoolQueries.poolAt(queries.state(), storage)
                .map(pool ->
                        pool.goal().members().stream().map(PoolMap.Member::node).toList())
                .orElseGet(() -> queries.mbr().nodeAt(storage.host()).map(NodeAddress::id).stream()
                        .toList());
    }
}
