package io.holdfast.node.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The status of both sites, based on the reports that a node received in the last few seconds.
 *
 * @param name the cluster's display name
 * @param node that answers
 * @param site its site
 * @param now its time
 * @param epoch newest epoch that it has accepted
 * @param hasRecord whether it has the cluster state
 * @param active the site that owns that epoch
 * @param passive the other one; without nodes in a cluster of one site
 * @param change by which the active site became so; absent when it always was, or this node has not read it yet
 * @param inSync whether the cluster state says that the passive site acknowledges each write
 * @param backupsAtRisk complete backups that are not at both sites
 * @param needsSignature whether a reconciliation report awaits a signature
 * @param automatic whether a witness lets the passive site take over automatically
 * @param abandoned whether the passive site was declared lost permanently
 * @param backedUp clients that are backed up at DR; 0 while local is active
 * @param waiting clients that are suspended
 * @param survivors of those that are backed up at DR, how many at their own address; absent from an older node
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
        int waiting,
        @Nullable Integer survivors) {

    /** How many clients DR backs up at their own address. */
    public int ownAddresses() {
        return survivors == null ? 0 : survivors;
    }

    /**
     * The reachability of one site.
     *
     * @param site {@code local} or {@code dr}
     * @param nodes as the MBR lists them
     * @param silentSince since when none of its nodes has answered; absent while one does
     * @param heard false if it has not answered since this node started, so the outage may be longer
     * @param contacts the people who can check on the site
     */
    public record Side(
            String site, List<Node> nodes, @Nullable Moment silentSince, boolean heard, List<Contact> contacts) {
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
     * @param role the site role that it reports; absent when it does not answer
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
