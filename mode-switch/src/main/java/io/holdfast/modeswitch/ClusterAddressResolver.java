package io.holdfast.modeswitch;

import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.Site;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Resolves addresses by the mappings of {@link AddressResolver} and their two exceptions: clients that have survived their site, and nodes that have moved. Pure.
 *
 * @param isSurvivor whether DR reaches the named client at its own address
 * @param isStorage whether a logical endpoint is the storage of a device
 */
public record ClusterAddressResolver(
        AddressMap addresses, Optional<Mbr> mbr, Predicate<String> isSurvivor, Predicate<Endpoint> isStorage) {
    /** A survivor's identifiers resolve unchanged: neither it nor the systems that they name have moved. */
    public AddressResolution resolve(Identifier logical, EndpointSiteMap siteMap) {
        return isSurvivorAt(logical.endpoint(), siteMap)
                ? new AddressResolution.Resolved(logical, List.of())
                : applyNodeMove(logical, AddressResolver.resolve(logical, siteMap, addresses));
    }

    /** Resolves an endpoint like the head of an identifier; empty if it has no mapping. */
    public Optional<Endpoint> resolveEndpoint(Endpoint local, EndpointSiteMap siteMap) {
        return isSurvivorAt(local, siteMap)
                ? Optional.of(local)
                : AddressResolver.resolveEndpoint(local, siteMap, addresses).map(at -> applyNodeMove(local, at));
    }

    private AddressResolution applyNodeMove(Identifier logical, AddressResolution resolution) {
        if (!(resolution instanceof AddressResolution.Resolved(Identifier at, var rewrites))) {
            return resolution;
        }
        Endpoint now = applyNodeMove(logical.endpoint(), at.endpoint());
        if (now.equals(at.endpoint())) {
            return resolution;
        }
        String node = mbr.orElseThrow().nodeAt(now.host()).orElseThrow().id();
        List<AddressResolution.Rewrite> all = new ArrayList<>(rewrites);
        all.add(new AddressResolution.Rewrite(
                "head", at.endpoint().toString(), now.toString(), "node " + node + " has moved"));
        return new AddressResolution.Resolved(new Identifier(now, at.method(), at.params(), at.location()), all);
    }

    /** A node's services move with it. A client does not, and may have been given the node's former host. */
    private Endpoint applyNodeMove(Endpoint logical, Endpoint resolved) {
        Endpoint now = mbr.map(known -> known.current(resolved)).orElse(resolved);
        boolean stays = now.equals(resolved) || (addresses.clientAt(logical).isPresent() && !isStorage.test(logical));
        return stays ? resolved : now;
    }

    private boolean isSurvivorAt(Endpoint address, EndpointSiteMap siteMap) {
        return siteMap.active() == Site.DR
                && addresses
                        .clientAt(address)
                        .filter(found -> found.dr().isEmpty() && isSurvivor.test(found.name()))
                        .isPresent();
    }
}
