package io.holdfast.standard;

import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;

/**
 * The typed view of a resource of type {@code replication}: an endpoint of the local site and its counterpart at DR.
 * Its resource name is the local endpoint, so that each has one row. Many local endpoints may share a remote one.
 *
 * @param local with a port, or without for every port of the host that has no row of its own
 * @param remote with a port, or without to keep the port that was asked for; never with a port when
 *     {@code local} has none
 */
public record ReplicationResource(Endpoint local, Endpoint remote) {
    public ReplicationResource {
        if (local.port().isEmpty() && remote.port().isPresent()) {
            throw new FormatException(
                    "replication row", local + " -> " + remote, "a local port too, when there is a remote port");
        }
        if (local.equals(remote)) {
            throw new FormatException("replication row", local + " -> " + remote, "two different endpoints");
        }
    }

    public static ReplicationResource of(Resource resource) {
        ResourceInfo info = ResourceInfo.of(resource, Resource.Type.REPLICATION);
        return new ReplicationResource(
                parseEndpoint(info, "localIp", "localPort"), parseEndpoint(info, "remoteIp", "remotePort"));
    }

    private static Endpoint parseEndpoint(ResourceInfo info, String hostKey, String portKey) {
        String host = info.parse(hostKey, ReplicationResource::canonicalHost);
        return info.optional(portKey)
                .map(port -> info.parse(portKey, port, p -> Endpoint.parse(formatHost(host) + ":" + p)))
                .orElseGet(() -> Endpoint.ofHost(host));
    }

    private static String canonicalHost(String text) {
        return HostNames.canonical(text, "host", text, 0);
    }

    private static String formatHost(String host) {
        return Endpoint.ofHost(host).toString();
    }

    public Resource toResource(UUID id) {
        Map<String, String> info = new TreeMap<>();
        info.put("localIp", local.host());
        local.port().ifPresent(port -> info.put("localPort", Integer.toString(port)));
        info.put("remoteIp", remote.host());
        remote.port().ifPresent(port -> info.put("remotePort", Integer.toString(port)));
        return ResourceInfo.newResource(id, Resource.Type.REPLICATION, local.toString(), info);
    }
}
