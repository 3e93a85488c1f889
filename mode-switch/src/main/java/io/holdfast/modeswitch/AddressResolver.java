package io.holdfast.modeswitch;

import io.holdfast.standard.Endpoint;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Identifier.Param;
import io.holdfast.standard.ReplicationResource;
import io.holdfast.standard.Site;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeSet;

/**
 * Resolves logical identifiers, which always name addresses of the local site, to the physical ones to dial now. Pure; rows are
 * never rewritten, so a failback is only another {@link EndpointSiteMap}.
 *
 * <p>Addresses occur in only three places; the rest is carried over untouched:
 *
 * <table>
 * <caption>What is an address, and what stands for it at DR (the first that applies)</caption>
 * <tr><th>place</th><th>address</th><th>rules</th></tr>
 * <tr><td>head</td><td>always</td><td>DR address of the client that has exactly this address; row with
 *     this host and port; row with this host and no port, which keeps the port; a device without a
 *     stand-in stays where it is; refused</td></tr>
 * <tr><td>{@code IP:x}</td><td>always</td><td>row with this host and port; row with this host; host of
 *     the DR address that all clients of this host share; refused</td></tr>
 * <tr><td>bare positional</td><td>an IP address, with or without a port, or a host name with a dot that
 *     a row or a client has</td><td>as {@code IP:x}</td></tr>
 * </table>
 *
 * <p>An address without a port in params stands for its host, so a row with a port answers for it too
 * when all rows of the host lead to one remote host. An address that some row or client already leads to
 * is a physical one and stays, which makes rewriting twice the same as once. Tokens are compared as
 * parsed values, never as text: {@code 10.10.11.4} is not a prefix of anything.
 */
public final class AddressResolver {
    private final EndpointSiteMap placement;
    private final AddressMap addressMap;
    private final List<AddressResolution.Rewrite> rewrites = new ArrayList<>();

    private AddressResolver(EndpointSiteMap placement, AddressMap addressMap) {
        this.placement = placement;
        this.addressMap = addressMap;
    }

    /** The endpoint to which an address maps, and the rule that mapped it. */
    private record Target(Endpoint endpoint, String rule) {}

    /** Aborts the resolution with a refusal. */
    private static final class Unmapped extends Exception {
        private static final long serialVersionUID = 1L;
        private final transient AddressResolution.Refused refused;

        Unmapped(String address, String message) {
            super(message, null, false, false);
            this.refused = new AddressResolution.Refused(address, message);
        }
    }

    /**
     * Resolves every address of an identifier.
     *
     * @return the physical identifier and what was changed, or the refusal naming the first address
     *     that has no mapping; then nothing must be dialled
     */
    public static AddressResolution resolve(Identifier identifier, EndpointSiteMap placement, AddressMap addressMap) {
        return new AddressResolver(placement, addressMap).resolve(identifier);
    }

    /** Resolves an endpoint like the head of an identifier; empty if it has no mapping. */
    public static Optional<Endpoint> resolveEndpoint(
            Endpoint logical, EndpointSiteMap placement, AddressMap addressMap) {
        try {
            return Optional.of(new AddressResolver(placement, addressMap).resolveHead(logical));
        } catch (Unmapped _) {
            return Optional.empty();
        }
    }

    private AddressResolution resolve(Identifier identifier) {
        try {
            Endpoint head = resolveHead(identifier.endpoint());
            List<Param> params = new ArrayList<>();
            for (Param param : identifier.params()) {
                params.add(resolveParam(param, params.size() + 1));
            }
            return new AddressResolution.Resolved(
                    new Identifier(head, identifier.method(), params, identifier.location()), rewrites);
        } catch (Unmapped unmapped) {
            return unmapped.refused;
        } catch (FormatException tooLong) {
            return new AddressResolution.Refused(
                    identifier.endpoint().toString(),
                    "Refused " + identifier.endpoint() + ": rewritten, " + tooLong.getMessage());
        }
    }

    private Endpoint resolveHead(Endpoint logical) throws Unmapped {
        if (placement.siteOf(logical) == Site.LOCAL) {
            return logical;
        }
        Optional<AddressMap.ClientAddress> client = addressMap.clientAt(logical);
        Optional<Target> target = client.flatMap(c -> c.dr().map(dr -> new Target(dr, "client " + c.name())))
                .or(() -> targetByRow(logical));
        if (target.isEmpty() && (addressMap.isMappingTarget(logical) || addressMap.isAtNeitherSite(logical))) {
            return logical;
        }
        if (target.isEmpty()) {
            throw unmappedResult(logical, client.map(AddressMap.ClientAddress::name));
        }
        return recordRewrite("head", logical.toString(), target.get());
    }

    private Param resolveParam(Param param, int position) throws Unmapped {
        return switch (param) {
            case Param.KeyValue(String key, String value)
            when key.equals("IP") -> new Param.KeyValue(key, resolveAddress("IP:", requireAddress(value), value));
            case Param.KeyValue other -> other;
            case Param.Positional(String value) -> {
                Optional<Endpoint> address = parseBareAddress(value);
                yield address.isEmpty()
                        ? param
                        : new Param.Positional(resolveAddress("param " + position, address.get(), value));
            }
        };
    }

    private static Endpoint requireAddress(String value) throws Unmapped {
        Optional<Endpoint> address = Endpoint.ofAddress(value);
        if (address.isPresent()) {
            return address.get();
        }
        try {
            return Endpoint.parse(value);
        } catch (FormatException e) {
            throw new Unmapped(value, "Refused IP:" + value + ": it is not an address (" + e.expected() + ").");
        }
    }

    private Optional<Endpoint> parseBareAddress(String value) {
        Optional<Endpoint> address = Endpoint.ofAddress(value);
        if (address.isPresent() || value.indexOf('.') < 0) {
            return address;
        }
        try {
            Endpoint named = Endpoint.parse(value);
            return isKnownHost(named.host()) ? Optional.of(named) : Optional.empty();
        } catch (FormatException notAnAddress) {
            return Optional.empty();
        }
    }

    private boolean isKnownHost(String host) {
        return !addressMap.rowsOf(host).isEmpty() || !addressMap.clientsOf(host).isEmpty();
    }

    private String resolveAddress(String place, Endpoint logical, String text) throws Unmapped {
        if (placement.siteOf(logical) == Site.LOCAL) {
            return text;
        }
        Optional<Target> target = targetByRow(logical);
        if (target.isEmpty() && addressMap.isMappingTarget(logical)) {
            return text;
        }
        target = target.or(() -> targetByHost(logical)).or(() -> targetByClient(logical));
        if (target.isEmpty()) {
            throw unmappedResult(logical, Optional.empty());
        }
        return recordRewrite(place, text, target.get()).toString();
    }

    private Endpoint recordRewrite(String place, String from, Target target) {
        rewrites.add(
                new AddressResolution.Rewrite(place, from, target.endpoint().toString(), target.rule()));
        return target.endpoint();
    }

    /** The row with this host and port, else the row with this host alone, keeping the port. */
    private Optional<Target> targetByRow(Endpoint logical) {
        return addressMap
                .rowAt(logical)
                .or(() -> addressMap.rowAt(logical.withoutPort()))
                .map(row -> new Target(keepPort(row.remote(), logical.port()), describeRule(row)));
    }

    /** For an address without a port: the one host to which all rows of its host lead. */
    private Optional<Target> targetByHost(Endpoint logical) {
        List<ReplicationResource> rows = addressMap.rowsOf(logical.host());
        boolean one = rows.stream().map(row -> row.remote().host()).distinct().count() == 1;
        return logical.port().isEmpty() && one
                ? Optional.of(new Target(rows.getFirst().remote().withoutPort(), describeRule(rows.getFirst())))
                : Optional.empty();
    }

    /** The client at this address, or the one DR host that all clients of this host share. */
    private Optional<Target> targetByClient(Endpoint logical) {
        List<AddressMap.ClientAddress> clients = addressMap.clientsOf(logical.host()).stream()
                .filter(c -> logical.port().isEmpty() || c.local().equals(logical))
                .filter(c -> c.dr().isPresent())
                .toList();
        TreeSet<String> hosts = new TreeSet<>();
        clients.forEach(c -> hosts.add(c.dr().orElseThrow().host()));
        if (hosts.size() != 1) {
            return Optional.empty();
        }
        Endpoint dr = clients.getFirst().dr().orElseThrow();
        return Optional.of(new Target(
                logical.port().isEmpty() ? dr.withoutPort() : dr,
                "client " + clients.getFirst().name()));
    }

    private static Endpoint keepPort(Endpoint remote, OptionalInt port) {
        return remote.port().isPresent() || port.isEmpty() ? remote : Endpoint.of(remote.host(), port.getAsInt());
    }

    /** Describes a row, for the rule of an {@link AddressResolution.Rewrite}. */
    public static String describeRule(ReplicationResource row) {
        return "replication " + row.local() + " -> " + row.remote();
    }

    private Unmapped unmappedResult(Endpoint address, Optional<String> client) {
        String who =
                client.map(name -> "client '" + name + "' (" + address + ")").orElse("");
        return new Unmapped(
                address.toString(),
                client.isPresent()
                        ? "Refused %s: it has no DR address, and the backup runs at DR. Wait until local is active again, or give it a stand-in: holdfast client enrol %s --dr-address HOST"
                                .formatted(who, client.get())
                        : "Refused "
                                + address
                                + ": no Replication row and no client's DR address maps it, and it is served at DR now. See: holdfast replication add"
                                + " --help");
    }
}
