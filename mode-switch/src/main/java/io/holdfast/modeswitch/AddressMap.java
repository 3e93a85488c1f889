package io.holdfast.modeswitch;

import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.ReplicationResource;
import io.holdfast.standard.Resource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The resolver's input: the Replication rows and the clients' addresses. Immutable; lookups take constant time. */
public final class AddressMap {
    private final List<ReplicationResource> rows;
    private final List<ClientAddress> clients;
    private final Set<Endpoint> siteIndependent;
    private final Map<Endpoint, ReplicationResource> rowsByEndpoint = new HashMap<>();
    private final Map<String, List<ReplicationResource>> rowsByHost = new HashMap<>();
    private final Map<Endpoint, ClientAddress> clientsByEndpoint = new HashMap<>();
    private final Map<String, List<ClientAddress>> clientsByHost = new HashMap<>();
    private final Set<Endpoint> remoteEndpoints = new HashSet<>();
    private final Set<String> remoteHosts = new HashSet<>();

    /**
     * If several rows or clients have the same local endpoint, the first wins.
     *
     * @param rows map local endpoints to their replacements at DR
     */
    public AddressMap(List<ReplicationResource> rows, List<ClientAddress> clients) {
        this(rows, clients, Set.of());
    }

    private AddressMap(List<ReplicationResource> rows, List<ClientAddress> clients, Set<Endpoint> siteIndependent) {
        this.siteIndependent = siteIndependent;
        this.rows = List.copyOf(rows);
        this.clients = List.copyOf(clients);
        for (ReplicationResource row : this.rows) {
            rowsByEndpoint.putIfAbsent(row.local(), row);
            rowsByHost
                    .computeIfAbsent(row.local().host(), _ -> new ArrayList<>())
                    .add(row);
            addRemote(row.remote());
        }
        for (ClientAddress client : this.clients) {
            clientsByEndpoint.putIfAbsent(client.local(), client);
            clientsByHost
                    .computeIfAbsent(client.local().host(), _ -> new ArrayList<>())
                    .add(client);
            client.dr().ifPresent(this::addRemote);
        }
    }

    private void addRemote(Endpoint endpoint) {
        remoteEndpoints.add(endpoint);
        remoteHosts.add(endpoint.host());
    }

    /** A client's address at the local site and, if it has one, at DR. */
    public record ClientAddress(String name, Endpoint local, Optional<Endpoint> dr) {}

    /** Builds the map from the Replication and client resources; other types are ignored. */
    public static AddressMap of(Collection<Resource> resources) {
        return of(
                resources.stream()
                        .filter(r -> r.type() == Resource.Type.REPLICATION)
                        .map(ReplicationResource::of)
                        .toList(),
                resources.stream()
                        .filter(r -> r.type() == Resource.Type.CLIENT)
                        .map(ClientResource::of)
                        .toList());
    }

    /** Builds the map from already parsed resources. */
    public static AddressMap of(List<ReplicationResource> rows, List<ClientResource> clients) {
        return new AddressMap(
                rows,
                clients.stream()
                        .map(c -> new ClientAddress(c.name(), c.address(), c.drAddress()))
                        .toList(),
                clients.stream()
                        .filter(c -> c.isAtNeitherSite() && !c.retired())
                        .map(ClientResource::address)
                        .collect(Collectors.toUnmodifiableSet()));
    }

    public List<ReplicationResource> rows() {
        return rows;
    }

    /** The mapped local addresses that another mapping leads to. Only without such chains and cycles is rewriting idempotent. */
    public List<Endpoint> chainedAddresses() {
        return Stream.concat(
                        rows.stream().map(ReplicationResource::local),
                        clients.stream()
                                .filter(client -> client.dr().isPresent())
                                .map(ClientAddress::local))
                .filter(this::isMappingTarget)
                .distinct()
                .toList();
    }

    /** The row whose local endpoint is exactly this one. */
    Optional<ReplicationResource> rowAt(Endpoint local) {
        return Optional.ofNullable(rowsByEndpoint.get(local));
    }

    /** The rows of a local host, whatever their ports. */
    List<ReplicationResource> rowsOf(String host) {
        return rowsByHost.getOrDefault(host, List.of());
    }

    /** The client whose local address is exactly this one. */
    public Optional<ClientAddress> clientAt(Endpoint local) {
        return Optional.ofNullable(clientsByEndpoint.get(local));
    }

    /** Whether the address belongs to a device that both sites dial without rewriting. */
    boolean isAtNeitherSite(Endpoint address) {
        return siteIndependent.contains(address);
    }

    /** The clients of a local host, whatever their ports. */
    List<ClientAddress> clientsOf(String host) {
        return clientsByHost.getOrDefault(host, List.of());
    }

    /** Whether a row or client maps to this endpoint. If either side has no port, only the hosts are compared. */
    boolean isMappingTarget(Endpoint endpoint) {
        return endpoint.port().isEmpty()
                ? remoteHosts.contains(endpoint.host())
                : remoteEndpoints.contains(endpoint) || remoteEndpoints.contains(endpoint.withoutPort());
    }
}
