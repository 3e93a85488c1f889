package io.holdfast.node.api;

import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The part of {@link NodeApi} for failover, switchover and site management. */
public interface SiteApi {
    /** Previews a failover at this node. Changes nothing. */
    @Route("GET /failover/preflight")
    PreflightView failoverPreflight();

    /** Makes this node's site the active one, whether or not the other one is there. */
    @Route(value = "POST /failover", patience = Route.Patience.LONG)
    FailoverView failover(Requests.Failover request);

    /** The ledger of the newest failover; empty when there was none. */
    @Route("GET /failover/loss-ledger")
    LossLedgerView lossLedger();

    /** Where each recovery plan runs that has a client with a stand-in, in the order in which to run them. */
    @Route("GET /failover/plans")
    List<PlanPlace> planPlaces();

    /** Switches over to the other site without data loss. Both sites must be healthy. */
    @Route(value = "POST /switchover", patience = Route.Patience.MOVE)
    SwitchoverView switchover(Requests.Switchover request);

    /**
     * Returns the progress of a failover or switchover whose request this node is serving, without waiting. {@code NOT_FOUND} for
     * another id or node.
     */
    @Route(value = "GET /moves/{operation}", idOf = "failover or switchover", patience = Route.Patience.QUICK)
    @AllowNodes("reads the operation's progress from the leader")
    MoveView move(UUID operation);

    /** Switches automatic failover; refused in a cluster without a witness. */
    @Route("POST /failover/automatic")
    Saved<StatusView> autoFailover(Requests.AutoFailover request);

    /** Sets the policy for writes that cannot be PROTECTED. This write itself is exempt. */
    @Route("POST /ack-policy")
    Saved<StatusView> ackPolicy(Requests.ChooseAckPolicy request);

    /**
     * Adds DR, the witness or a storage node, or removes it, and waits until every node that stays has that on disk.
     *
     * @return the fields of the new MBR, as JSON
     */
    @Route(value = "POST /sites", patience = Route.Patience.LONG)
    Saved<String> changeSite(SiteChange request);

    /**
     * A request to add or remove a site.
     *
     * @param site {@code dr} or {@code witness}
     * @param hosts of its nodes, to add it; an empty list removes it
     * @param node a storage node to add or remove instead of the whole site, which may then be {@code local}
     * @param move true: {@code node} is a stopped node of the passive site, and moves to the one host. Only {@code holdfast node move} and
     *     {@code recover} should ask for it, because they also prepare the node
     */
    record SiteChange(
            String site,
            List<String> hosts,
            @Nullable String node,
            @Nullable Boolean move) {}

    /** Returns the reconciliation report of a returned site. */
    @Route("GET /reconcile")
    @AllowNodes("forwards reads to the leader")
    ReconcileView reconcileReport();

    /** Applies one of the returned site's changes, unless the resource has changed here since it was reviewed. */
    @Route("POST /reconcile/apply")
    Saved<ReconcileView.Setting> reconcileApply(Requests.Reapply request);

    /** Signs all reconciliation reports, which allows failback. Idempotent. */
    @Route("POST /reconcile/sign")
    Saved<ReconcileView> reconcileSign(Requests.Sign request);

    /**
     * Rehearses a failover in a sandbox at a node of the passive site, restores samples, and keeps the report in the resource DB;
     * blocks until the sandbox is gone. Production is not touched.
     */
    @Route(value = "POST /rehearsals", patience = Route.Patience.MOVE)
    @AllowNodes("starts a scheduled rehearsal at the other site")
    RehearsalView rehearse(Requests.Rehearsal request);
}
