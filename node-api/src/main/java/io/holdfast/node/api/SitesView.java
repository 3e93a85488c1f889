package io.holdfast.node.api;

import io.holdfast.standard.Mbr;
import java.util.ArrayList;
import java.util.List;

/**
 * The nodes in a cluster's MBR, except storage nodes, which accept no commands.
 *
 * @param revision 1 until a site is added or removed
 * @param nodes those of the local site first
 */
public record SitesView(long revision, List<SiteNode> nodes) {
    /** Copies the list. */
    public SitesView {
        nodes = List.copyOf(nodes);
    }

    /**
     * One node.
     *
     * @param id for example {@code d1}
     * @param site {@code local}, {@code dr} or {@code witness}
     * @param rest where its API listens, {@code host:port}
     */
    public record SiteNode(String id, String site, String rest) {}

    /** Of an MBR. */
    public static SitesView of(Mbr mbr) {
        List<SiteNode> all = new ArrayList<>();
        mbr.sites()
                .keySet()
                .forEach(site ->
                        mbr.nodes(site)
                                .forEach(n ->
                                        all.add(
                                                new SiteNode(
                                                        n.id(),
                                                        site.word(),
                                                        n.rest().toString()))));
        return new SitesView(mbr.revision(), all);
    }
}
