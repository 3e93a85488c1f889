package io.holdfast.standard;

import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A server node as the MBR lists it.
 *
 * @param id the node's name, unique in the cluster, for example {@code l1}
 * @param host IP address or host name that the node can bind
 * @param restPort REST API and health (8443 by default)
 * @param raftPort Raft (9871)
 * @param sitePort site RPC: SiteAck, promises, seeds, outbox transport (9872)
 * @param roles of {@code backup-server}, {@code catalog-server}, {@code storage}, {@code witness}
 * @param formerHosts the node's previous hosts, oldest first; resources and stored identifiers still name them
 */
public record NodeAddress(
        String id, String host, int restPort, int raftPort, int sitePort, Set<String> roles, List<String> formerHosts) {
    private static final Set<String> ROLES = Set.of("backup-server", "catalog-server", "storage", "witness");

    public NodeAddress {
        if (!id.matches("[a-z0-9][a-z0-9-]{0,39}")) {
            throw new FormatException("node id", id, "lower-case letters, digits and hyphens, at most 40");
        }
        Endpoint rest = Endpoint.of(host, restPort);
        Endpoint raft = Endpoint.of(host, raftPort);
        Endpoint site = Endpoint.of(host, sitePort);
        if (rest.equals(raft) || raft.equals(site) || rest.equals(site)) {
            throw new FormatException("node " + id, host, "three different ports");
        }
        formerHosts = List.copyOf(formerHosts);
        formerHosts.forEach(Endpoint::ofHost);
        if (formerHosts.contains(host) || Set.copyOf(formerHosts).size() != formerHosts.size()) {
            throw new FormatException(
                    "former hosts of node " + id,
                    String.join(",", formerHosts),
                    "each host once, and not the present one");
        }
        roles = Set.copyOf(roles);
        for (String role : roles) {
            if (!ROLES.contains(role)) {
                throw new FormatException(
                        "role of node " + id, role, "backup-server, catalog-server, storage or witness");
            }
        }
    }

    public NodeAddress(String id, String host, int restPort, int raftPort, int sitePort, Set<String> roles) {
        this(id, host, restPort, raftPort, sitePort, roles, List.of());
    }

    /** Returns a copy at the new host, with the current host added to the former hosts. */
    public NodeAddress movedTo(String newHost) {
        List<String> former = Stream.concat(formerHosts.stream(), Stream.of(host))
                .filter(one -> !one.equals(newHost))
                .toList();
        return new NodeAddress(id, newHost, restPort, raftPort, sitePort, roles, former);
    }

    /** Whether the given host is this node's current or former host. */
    public boolean isNamedBy(String anyHost) {
        return host.equals(anyHost) || formerHosts.contains(anyHost);
    }

    /** Returns a new storage-only node that uses the same ports as this node. */
    public NodeAddress storageBeside(String newId, String newHost) {
        return new NodeAddress(newId, newHost, restPort, raftPort, sitePort, Set.of("storage"));
    }

    /** Whether storage is the node's only role. Such a node follows the cluster state but does not vote. */
    public boolean isStorageNode() {
        return roles.size() == 1 && roles.contains("storage");
    }

    /** Returns the endpoint to which roaming agents connect: the REST port plus 3. */
    public static Endpoint dialIn(Endpoint rest) {
        return Endpoint.of(rest.host(), rest.requirePort() + 3);
    }

    /** Returns the endpoint of a node's console: the REST port plus 1. */
    public static Endpoint console(Endpoint rest) {
        return Endpoint.of(rest.host(), rest.requirePort() + 1);
    }

    /** Where Raft listens. */
    public Endpoint raft() {
        return Endpoint.of(host, raftPort);
    }

    /** Where the REST API listens. */
    public Endpoint rest() {
        return Endpoint.of(host, restPort);
    }

    /** Where the site RPC listens. */
    public Endpoint site() {
        return Endpoint.of(host, sitePort);
    }
}
