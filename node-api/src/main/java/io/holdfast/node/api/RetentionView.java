package io.holdfast.node.api;

import java.util.List;
import java.util.UUID;

/**
 * The current retention decisions.
 *
 * @param policies by name
 * @param pieces by source, newest first
 */
public record RetentionView(List<Policy> policies, List<Piece> pieces) {
    public RetentionView {
        policies = List.copyOf(policies);
        pieces = List.copyOf(pieces);
    }

    /**
     * The retention settings of a policy.
     *
     * @param name its name
     * @param retention comma-separated clauses, or {@code forever}
     * @param clients the number of clients that it applies to
     * @param retentionDr the effective retention at DR
     * @param drMayExpireFirst whether DR may expire a backup that local still keeps
     */
    public record Policy(String name, String retention, int clients, String retentionDr, boolean drMayExpireFirst) {}

    /**
     * The retention decision for one backup.
     *
     * @param piece the backup's id
     * @param clientName its client
     * @param source what was backed up
     * @param backupTime when it began, by the leader's clock
     * @param verdict KEEP while a site keeps it, EXPIRE (now) or GONE
     * @param reason the reason, for both sites if they differ
     * @param sites the decision at each site
     */
    public record Piece(
            UUID piece,
            String clientName,
            String source,
            Moment backupTime,
            String verdict,
            String reason,
            List<AtSite> sites) {
        public Piece {
            sites = List.copyOf(sites);
        }
    }

    /**
     * The retention decision for a backup at one site.
     *
     * @param site {@code local} or {@code dr}
     * @param verdict KEEP, EXPIRE (now) or GONE
     * @param reason why
     */
    public record AtSite(String site, String verdict, String reason) {}
}
