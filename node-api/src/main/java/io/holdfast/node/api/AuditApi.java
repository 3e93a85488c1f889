package io.holdfast.node.api;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** The part of {@link NodeApi} for the audit log. Each node answers from its own copy, also while nobody leads. */
public interface AuditApi {
    /** Entries of the audit log, newest first. One call looks at 10,000 at most, and says where to go on. */
    @Route("GET /audit?who&text&result&since&before&limit")
    AuditPage audit(AuditFilter filter);

    /** The lines of one part of the log, as they are hashed. UNAVAILABLE when this node has no proved copy of it. */
    @Route("GET /audit/parts/{part}")
    List<String> auditPart(long part);

    /** Has every node read all of its copy, and compare it with the record. What is damaged is mended afterwards. */
    @Route(value = "GET /audit/proofs", patience = Route.Patience.MOVE)
    List<AuditProof> verifyAudit();

    /** For nodes alone, at the leader: enters what the asking node has noted, each deed once. Returns the log's size. */
    @Route("POST /audit/deeds")
    AuditSize enterDeeds(NotedDeeds deeds);

    /**
     * Which entries.
     *
     * @param who exactly this person; absent: all
     * @param text somewhere in who, action, subject, detail or address, in any case; absent: all
     * @param result a word of {@link Deed.Result}; absent: all
     * @param since done then or later, epoch microseconds; absent: ever
     * @param before with a lower number than this; absent: from the newest on
     * @param limit so many; {@value #MOST} at most
     */
    record AuditFilter(
            @Nullable String who,
            @Nullable String text,
            @Nullable String result,
            @Nullable Long since,
            @Nullable Long before,
            int limit) {
        /** Entries in one answer. */
        public static final int MOST = 1_000;

        /** The newest so many. */
        public static AuditFilter newest(int limit) {
            return new AuditFilter(null, null, null, null, null, limit);
        }
    }

    /**
     * Some entries.
     *
     * @param node that answers
     * @param size of the whole log: the number of its newest entry
     * @param head hash of that entry
     * @param entries newest first; each is proved by the record
     * @param next the {@code before} with which to go on; absent at the end
     * @param waiting how many deeds this node has noted that have not entered yet
     * @param noted the newest of these that fit the filter; on the first page only
     * @param problems what is left out or held up, in sentences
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
     * What one node has found in its copy.
     *
     * @param node its id
     * @param answered whether it has; if not, nothing is known of its copy
     * @param size how many entries its record proves
     * @param head hash of the newest
     * @param problems what is wrong, or why it has not answered; empty when the copy is whole
     */
    record AuditProof(
            String node, boolean answered, long size, String head, List<String> problems) {}

    /**
     * What a node hands in.
     *
     * @param lines each a noted deed
     * @param carried whether they are of a chain that a failover left behind, and so may be another node's
     */
    record NotedDeeds(List<String> lines, boolean carried) {}

    /**
     * How long the log is.
     *
     * @param entries so many
     */
    record AuditSize(long entries) {}
}
