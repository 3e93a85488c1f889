package io.holdfast.node.merge;

import com.google.common.collect.Table;
import com.google.common.collect.TreeBasedTable;
import io.holdfast.chunk.Keyring;
import io.holdfast.node.init.ClusterFolderCreator;
import io.holdfast.node.init.DedupDomainMoveFields;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.DivergenceDetector;
import io.holdfast.replication.state.DivergenceReport;
import io.holdfast.replication.state.DivergentResource;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Resource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The resources of a returned site: those from when the sites' logs diverged, with the changes in its report. Immutable. */
final class ReturnedResources {
    private final Map<UUID, DivergentResource> changes = new TreeMap<>();
    private final Map<UUID, Resource> byId = new TreeMap<>();
    private final Table<Resource.Type, String, Resource> byName = TreeBasedTable.create();
    private final Map<String, Resource> keysByDomain = new HashMap<>();
    private final Set<UUID> domainsAtFork;

    ReturnedResources(DivergenceReport report, ClusterState ours) {
        DivergenceDetector.forkOf(report.lineage(), ours, ours)
                .ifPresentOrElse(
                        fork -> byId.putAll(fork.base()),
                        () -> ours.resources()
                                .forEach(r -> byId.put(r.resource().id(), r.resource())));
        domainsAtFork = byId.values().stream()
                .filter(r -> r.type() == Resource.Type.DOMAIN_KEY)
                .map(DomainKeyMerge::domain)
                .collect(Collectors.toSet());
        report.resources().forEach(item -> changes.put(item.id(), item));
        byId.keySet().removeAll(changes.keySet());
        List.copyOf(byId.values()).forEach(this::add);
        report.resources().forEach(item -> item.theirs().ifPresent(this::add));
    }

    private void add(Resource resource) {
        byId.put(resource.id(), resource);
        byName.put(resource.type(), resource.name(), resource);
        if (resource.type() == Resource.Type.DOMAIN_KEY) {
            keysByDomain.put(DomainKeyMerge.domain(resource).toString(), resource);
        }
    }

    Optional<Resource> get(UUID id) {
        return Optional.ofNullable(byId.get(id));
    }

    Optional<Resource> named(Resource.Type type, String name) {
        return Optional.ofNullable(byName.get(type, name));
    }

    /** Returns a resource as it was when the sites' logs diverged. */
    Optional<Resource> base(UUID id) {
        DivergentResource item = changes.get(id);
        return item == null ? get(id) : item.base();
    }

    /** Returns the resources of a type that the site has added or changed. */
    List<Resource> changed(Resource.Type type) {
        return changes.values().stream()
                .filter(item -> !item.theirs().equals(item.base()))
                .flatMap(item -> item.theirs().stream())
                .filter(r -> r.type() == type)
                .toList();
    }

    boolean isNewDomain(Resource key) {
        return !domainsAtFork.contains(DomainKeyMerge.domain(key));
    }

    Optional<Keyring> keyring() {
        return named(Resource.Type.DOMAIN_KEY, ClusterFolderCreator.DEFAULT_DOMAIN_KEY)
                .flatMap(DomainKeyMerge::keyring);
    }

    /** Returns the key that a client names at that site. */
    Optional<Resource> keyOf(Resource client) {
        return named(Resource.Type.DOMAIN_KEY, ClientResource.of(client).domainKey());
    }

    /** Returns the keys of a client's present and former dedup domains. */
    List<Resource> keysOf(Resource client) {
        Stream<Resource> former = DedupDomainMoveFields.formerDomains(client).stream()
                .flatMap(domain -> Stream.ofNullable(keysByDomain.get(domain)));
        return Stream.concat(keyOf(client).stream(), former).toList();
    }
}
