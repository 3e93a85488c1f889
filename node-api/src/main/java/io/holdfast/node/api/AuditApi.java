package io.holdfast.node.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** The part of {@link NodeApi} for the audit log. Each node serves its own copy, even without a leader. */
public interface AuditApi {
    /** Lists audit log entries, newest first. One call scans at most 10,000 and returns where to continue. */
    @Route("GET /audit?who&text&result&since&before&limit=50")
    @AllowNodes("checks whether another node's version has an audit log")
    AuditPage audit(AuditFilter filter);

    /** The lines of one part of the log, as they are hashed. UNAVAILABLE when this node has no verified copy of it. */
    @Route("GET /audit/parts/{part}")
    @AllowNodes("fetches the entries missing from its own copy")
    List<String> auditPart(long part);

    /** Has every node verify its whole copy against the cluster state. Damage is repaired afterwards. */
    @Route(value = "GET /audit/proofs", patience = Route.Patience.MOVE)
    @AllowNodes("collects the other nodes' results for an operator")
    List<AuditProof> verifyAudit();

    /** For nodes only, served by the leader: appends the calling node's events, each once. Returns the log's size. */
    @Route("POST /audit/deeds")
    @AllowNodes("sends its queued audit events to the leader")
    AuditSize enterDeeds(NotedDeeds deeds);

    /**
     * A filter for audit log entries. Absent fields match all entries.
     *
     * @param who the exact name of the user
     * @param text a substring of who, action, subject, detail or address, ignoring case
     * @param result the lower-case name of a {@link Deed.Result}
     * @param since the earliest time, in epoch microseconds
     * @param before only entries with a lower number
     * @param limit maximum number of entries, up to {@value #MOST}
     */
    record AuditFilter(
            @Nullable String who,
            @Nullable String text,
            @Nullable String result,
            @Nullable Long since,
            @Nullable Long before,
            int limit) {
        /** The maximum number of entries in one response. */
        public static final int MOST = 1_000;

        /** Selects the given number of newest entries. */
        public static AuditFilter newest(int limit) {
            return new AuditFilter(null, null, null, null, null, limit);
        }
    }

    /**
     * One page of the audit log.
     *
     * @param node that answers
     * @param size of the whole log: the number of its newest entry
     * @param head hash of that entry
     * @param entries newest first; each is verified against the cluster state
     * @param next the {@code before} for the next page; absent at the end
     * @param waiting number of this node's events that are not yet in the log
     * @param noted the newest of these that fit the filter; on the first page only
     * @param problems what is omitted or delayed, in sentences
     */
    record AuditPage(
            String node,
            long size,
            String head,
            List<AuditView> entries,
            @Nullable Long next,
            int waiting,
            List<AuditView> noted,
            List<String> problems) {}

    /**
     * The result of verifying one node's copy of the audit log.
     *
     * @param node its id
     * @param answered whether it responded; if not, nothing is known of its copy
     * @param size how many entries its cluster state covers
     * @param head hash of the newest
     * @param problems what is wrong, or why it has not answered; empty when the copy is intact
     */
    record AuditProof(String node, boolean answered, long size, String head, List<String> problems) {}

    /**
     * The audit events that a node submits.
     *
     * @param lines one serialized event each
     * @param carried whether they come from a chain abandoned by a failover, and so may be another node's
     */
    record NotedDeeds(List<String> lines, boolean carried) {}

    /**
     * The size of the audit log.
     *
     * @param entries number of entries
     */
    record AuditSize(long entries) {}
}
