package io.holdfast.node.api;

import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Which site is active, and how that changes: a part of {@link NodeApi}. */
public interface SiteApi {
    /** What a failover at this node would do. Changes nothing. */
    @Route("GET /failover/preflight")
    PreflightView failoverPreflight();

    /** Makes this node's site the active one, whether or not the other one is there. */
    @Route(value = "POST /failover", patience = Route.Patience.LONG)
    FailoverView failover(Requests.Failover request);

    /** The ledger of the newest failover; empty when there was none. */
    @Route("GET /failover/loss-ledger")
    LossLedgerView lossLedger();

    /** Hands the cluster over to the other site without any loss. Both must be well. */
    @Route(value = "POST /switchover", patience = Route.Patience.MOVE)
    SwitchoverView switchover(Requests.Switchover request);

    /**
     * A failover or switchover that this node was asked for, while it answers that request; waits for
     * nothing. One that was asked for with another id, or not here, is {@code NOT_FOUND}.
     */
    @Route(value = "GET /moves/{operation}", patience = Route.Patience.QUICK)
    MoveView move(UUID operation);

    /** Switches automatic failover; refused in a cluster without a witness. */
    @Route("POST /failover/automatic")
    Saved<StatusView> autoFailover(Requests.AutoFailover request);

    /** Chooses what becomes of writes that cannot be PROTECTED. Binds no write of its own. */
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
     * A site that comes or goes.
     *
     * @param site {@code dr} or {@code witness}
     * @param hosts of its nodes, to add it; an empty list removes it
     * @param node a storage node that comes or goes instead, at that site, which may be {@code local} then
     */
    record SiteChange(String site, List<String> hosts, @Nullable String node) {
        /** Of a whole site. */
        public SiteChange(String site, List<String> hosts) {
            this(site, hosts, null);
        }
    }

    /** What became of a site that returned. */
    @Route("GET /reconcile")
    ReconcileView reconcileReport();

    /** Makes one change of the returned site here too, unless ours has changed since it was seen. */
    @Route("POST /reconcile/apply")
    Saved<ReconcileView.Setting> reconcileApply(Requests.Reapply request);

    /** Signs every report of a return: the way home is free. Harmless when repeated. */
    @Route("POST /reconcile/sign")
    Saved<ReconcileView> reconcileSign(Requests.Sign request);

    /**
     * Plays a failover through in a sandbox at a node of the passive site, restores samples, and keeps
     * the report in the resource DB; blocks until the sandbox is gone. Production is not touched.
     */
    @Route(value = "POST /rehearsals", patience = Route.Patience.MOVE)
    RehearsalView rehearse(Requests.Rehearsal request);
}
