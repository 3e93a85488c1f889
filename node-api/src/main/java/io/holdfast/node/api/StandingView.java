package io.holdfast.node.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How the sites stand, by what a node heard of the others within the last seconds.
 *
 * @param name what people call the cluster
 * @param node that answers
 * @param site its site
 * @param now its time
 * @param epoch newest that it obeys
 * @param hasRecord whether it has the cluster's record
 * @param active the site that owns that epoch
 * @param passive the other one; without nodes in a cluster of one site
 * @param change by which the active site became so; absent when it always was, or this node has not read it yet
 * @param inSync whether the record says that the passive site acknowledges each write
 * @param backupsAtRisk complete backups that are not at both sites
 * @param needsSignature whether the report of a return waits for it
 * @param automatic whether a witness lets the passive site take over by itself
 * @param abandoned whether the passive site was declared lost for good
 * @param backedUp clients that are backed up at DR; 0 while local is active
 * @param waiting clients that wait for local
 */
public record StandingView(
        String name,
        String node,
        String site,
        Moment now,
        String epoch,
        boolean hasRecord,
        Side active,
        Side passive,
        @Nullable Change change,
        boolean inSync,
        int backupsAtRisk,
        boolean needsSignature,
        boolean automatic,
        boolean abandoned,
        int backedUp,
        int waiting) {
    /**
     * One site.
     *
     * @param site {@code local} or {@code dr}
     * @param nodes as the MBR lists them
     * @param silentSince since when none of them answers; absent while one does
     * @param heard false when it has been silent since this node was started: it may be for longer
     * @param contacts who can go and look
     */
    public record Side(
            String site,
            List<Node> nodes,
            @Nullable Moment silentSince,
            boolean heard,
            List<Contact> contacts) {
        /** Copies the lists. */
        public Side {
            nodes = List.copyOf(nodes);
            contacts = List.copyOf(contacts);
        }
    }

    /**
     * One node.
     *
     * @param id its name
     * @param address host:port of its REST API
     * @param role its site's, as it says; absent when it does not answer
     * @param leader whether it leads the active site
     */
    public record Node(String id, String address, @Nullable String role, boolean leader) {}

    /** Somebody to call. */
    public record Contact(String name, String phone) {}

    /**
     * A change of the active site.
     *
     * @param kind {@code PLANNED}, {@code FORCED} or {@code AUTOMATIC}
     * @param at when
     * @param who the operator, or {@code node} and its name
     */
    public record Change(String kind, Moment at, String who) {}
}
