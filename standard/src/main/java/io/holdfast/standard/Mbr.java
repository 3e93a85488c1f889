package io.holdfast.standard;

import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * The Master Backup Record: the small root from which a server comes up recognizing all backups,
 * devices and catalogs. The epoch in it is a hint; only a durable promise
 * fences.
 *
 * @param cluster identity of the cluster
 * @param name the cluster's display name
 * @param profile {@code one-site}, {@code p2-small}, {@code p2}, {@code p3-small} or {@code p3}
 * @param sites the server nodes of each site, in order of preference
 * @param resourceDb where the resource DB lives, for example {@code raft:<lineage>}
 * @param defaultCatalog catalog of clients that name none: a catalog resource's name
 * @param methodRepository where methods to push are kept: see {@link #methodFolder}
 * @param epoch newest epoch known when this was written
 * @param lineage id of the Raft group that holds MBR and resource DB
 * @param chunking the chunking parameters of all stores
 * @param revision starts at 1 and increases with each change to {@code sites} or {@code leaving}
 * @param leaving the site that is being removed: it is still listed, but can no longer become active
 */
public record Mbr(
        UUID cluster,
        String name,
        String profile,
        Map<Site, List<NodeAddress>> sites,
        String resourceDb,
        String defaultCatalog,
        String methodRepository,
        Epoch epoch,
        UUID lineage,
        Chunking chunking,
        long revision,
        Optional<Site> leaving) {
    /** The profile of a cluster that has no DR site. */
    public static final String ONE_SITE = "one-site";

    /** The default method repository: the folder {@code methods} in each node's data directory. */
    public static final String METHODS_ON_NODES = "nodes:methods";

    private static final List<String> PROFILES = List.of(ONE_SITE, "p2-small", "p2", "p3-small", "p3");

    public Mbr {
        EnumMap<Site, List<NodeAddress>> copy = new EnumMap<>(Site.class);
        Set<String> ids = new HashSet<>();
        sites.forEach((site, nodes) -> copy.put(site, List.copyOf(nodes)));
        for (List<NodeAddress> nodes : copy.values()) {
            for (NodeAddress node : nodes) {
                if (!ids.add(node.id())) {
                    throw new FormatException("MBR", node.id(), "each node id once");
                }
            }
        }
        if (copy.getOrDefault(Site.LOCAL, List.of()).stream().allMatch(NodeAddress::isStorageNode)) {
            throw new FormatException("MBR", name, "at least one node at the local site");
        }
        if (!PROFILES.contains(profile)) {
            throw new FormatException("MBR profile", profile, "one of " + PROFILES);
        }
        if (name.isBlank() || name.length() > 200) {
            throw new FormatException("MBR name", name, "1 to 200 characters, not blank");
        }
        if (epoch.site() == Site.WITNESS) {
            throw new FormatException("MBR epoch", epoch.toString(), "local or dr as owner");
        }
        if (revision < 1) {
            throw new FormatException("MBR revision", Long.toString(revision), "1 or more");
        }
        if (leaving.filter(site -> site == Site.LOCAL || !copy.containsKey(site))
                .isPresent()) {
            throw new FormatException("site that leaves", leaving.get().word(), "dr or witness, and listed");
        }
        sites = Collections.unmodifiableMap(copy);
    }

    /** Creates an MBR at revision 1, with no site being removed. */
    public Mbr(
            UUID cluster,
            String name,
            String profile,
            Map<Site, List<NodeAddress>> sites,
            String resourceDb,
            String defaultCatalog,
            String methodRepository,
            Epoch epoch,
            UUID lineage,
            Chunking chunking) {
        this(
                cluster,
                name,
                profile,
                sites,
                resourceDb,
                defaultCatalog,
                methodRepository,
                epoch,
                lineage,
                chunking,
                1,
                Optional.empty());
    }

    /**
     * Returns the method repository's folder in each node's data directory, from {@code nodes:FOLDER}. The name must begin with
     * {@code methods}, so that it cannot clash with other folders. Any other value, such as {@code none} in older MBRs, gives
     * the default.
     */
    public String methodFolder() {
        return (methodRepository.matches("nodes:methods[\\w-]*") ? methodRepository : METHODS_ON_NODES)
                .substring("nodes:".length());
    }

    public boolean has(Site site) {
        return !nodes(site).isEmpty();
    }

    /** Compares by epoch first, then by revision. */
    public boolean isOlderThan(Mbr other) {
        int order = epoch.compareTo(other.epoch);
        return order < 0 || (order == 0 && revision < other.revision);
    }

    /** The site that is active in {@link #epoch()}. */
    public Site activeSite() {
        return epoch.site();
    }

    /** Returns the site's voting nodes, which excludes storage-only nodes. */
    public List<NodeAddress> nodes(Site site) {
        return allNodes(site).stream().filter(node -> !node.isStorageNode()).toList();
    }

    /** Returns all nodes of the site, including storage-only nodes. */
    public List<NodeAddress> allNodes(Site site) {
        return sites.getOrDefault(site, List.of());
    }

    public Optional<Site> siteOf(String nodeId) {
        return sites.entrySet().stream()
                .filter(e -> e.getValue().stream().anyMatch(n -> n.id().equals(nodeId)))
                .map(Map.Entry::getKey)
                .findFirst();
    }

    public Optional<NodeAddress> node(String nodeId) {
        return sites.values().stream()
                .flatMap(List::stream)
                .filter(n -> n.id().equals(nodeId))
                .findFirst();
    }

    /** Returns the nodes of all sites except the given node, sorted by id. */
    public List<NodeAddress> others(String nodeId) {
        return sites.values().stream()
                .flatMap(List::stream)
                .filter(n -> !n.id().equals(nodeId))
                .sorted(Comparator.comparing(NodeAddress::id))
                .toList();
    }

    /** Finds the node with this current or former host. No two nodes share a host. */
    public Optional<NodeAddress> nodeAt(String host) {
        return sites.values().stream()
                .flatMap(List::stream)
                .filter(n -> n.isNamedBy(host))
                .findFirst();
    }

    /** Replaces a node's former host with its current one. Other addresses are returned unchanged. */
    public Endpoint current(Endpoint service) {
        return nodeAt(service.host())
                .map(node -> new Endpoint(node.host(), service.port()))
                .orElse(service);
    }

    /** The next revision, in which a listed node is at another host. */
    public Mbr withHost(String nodeId, String host) {
        Site site = siteOf(nodeId).orElseThrow();
        return withSite(
                site,
                allNodes(site).stream()
                        .map(n -> n.id().equals(nodeId) ? n.movedTo(host) : n)
                        .toList());
    }

    /** Returns a copy with the given epoch and lineage. A change of epoch cancels a pending site removal. */
    public Mbr with(Epoch newEpoch, UUID newLineage) {
        return new Mbr(
                cluster,
                name,
                profile,
                sites,
                resourceDb,
                defaultCatalog,
                methodRepository,
                newEpoch,
                newLineage,
                chunking,
                revision,
                leaving.filter(_ -> newEpoch.equals(epoch)));
    }

    /** Returns the next revision, with the site's nodes replaced. An empty list removes the site. */
    public Mbr withSite(Site site, List<NodeAddress> nodes) {
        Map<Site, List<NodeAddress>> next = new EnumMap<>(sites);
        next.put(site, nodes);
        next.values().removeIf(List::isEmpty);
        return nextRevision(next, Optional.empty());
    }

    /** The next revision, in which a site is being removed. */
    public Mbr withLeaving(Site site) {
        return nextRevision(sites, Optional.of(site));
    }

    private Mbr nextRevision(Map<Site, List<NodeAddress>> next, Optional<Site> leavingSite) {
        String layout = (next.containsKey(Site.WITNESS) ? "p3" : "p2")
                + (nodes(Site.LOCAL).size() == 1 ? "-small" : "");
        return new Mbr(
                cluster,
                name,
                next.containsKey(Site.DR) ? layout : ONE_SITE,
                next,
                resourceDb,
                defaultCatalog,
                methodRepository,
                epoch,
                lineage,
                chunking,
                revision + 1,
                leavingSite);
    }
}
