package io.holdfast.node.api;

import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.Site;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The nodes in a cluster's MBR, except storage nodes, which accept no commands.
 *
 * @param revision 1 until a site is added or removed, or a node moves
 * @param nodes those of the local site first
 */
public record SitesView(long revision, List<SiteNode> nodes) {
    public SitesView {
        nodes = List.copyOf(nodes);
    }

    /**
     * One node.
     *
     * @param id for example {@code d1}
     * @param site {@code local}, {@code dr} or {@code witness}
     * @param rest where its API listens, {@code host:port}
     * @param formerHosts its previous hosts; absent if it has never moved
     */
    public record SiteNode(
            String id, String site, String rest, @Nullable List<String> formerHosts) {}

    /** Replaces a node's former host with its current one, like {@link Mbr#current}. */
    public Endpoint current(Endpoint service) {
        return nodes.stream()
                .filter(n -> n.formerHosts() != null && n.formerHosts().contains(service.host()))
                .findFirst()
                .map(n -> new Endpoint(Endpoint.parse(n.rest()).host(), service.port()))
                .orElse(service);
    }

    public static SitesView of(Mbr mbr) {
        List<SiteNode> all = new ArrayList<>();
        for (Site site : mbr.sites().keySet()) {
            for (NodeAddress node : mbr.nodes(site)) {
                List<String> former = node.formerHosts().isEmpty() ? null : node.formerHosts();
                all.add(new SiteNode(node.id(), site.word(), node.rest().toString(), former));
            }
        }
        return new SitesView(mbr.revision(), all);
    }
}
