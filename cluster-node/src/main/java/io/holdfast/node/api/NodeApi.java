package io.holdfast.node.api;

import java.util.List;
import java.util.UUID;

/**
 * Everything a node can be asked from outside. Reads answer from this node. Writes that arrive at a
 * node which may not take them are sent on to the leader of the active site by the implementation;
 * a failover is served by a STANDBY node itself, without any leader.
 *
 * <p>What an operator changes comes back {@link Saved}: it is PROTECTED or UNPROTECTED. Jobs say it
 * themselves ({@link JobView.Safety}). A failover or a switchover is told step by step: the one leaves the
 * other site behind, the other ends only when both sites have acknowledged it.
 *
 * <p>Every method may throw {@link ApiException} and blocks until it has an answer; callers use a
 * thread of their own. Implementations are thread-safe.
 */
public interface NodeApi extends ResourceApi, LifetimeApi, CertificateApi {
    /** The cluster as this node sees it. */
    @Route("GET /status")
    StatusView status();

    /** Whether this node is well; cheap, and answers in every mode. */
    @Route(value = "GET /health", patience = Route.Patience.QUICK)
    HealthView health();

    /** Starts a backup and returns at once: its job is OPEN, or ended when it was refused early. */
    @Route("POST /backups")
    JobView startBackup(Requests.Backup request);

    /** Starts a restore and returns at once. */
    @Route("POST /restores")
    JobView startRestore(Requests.Restore request);

    /** Jobs, newest first, without their logs. */
    @Route("GET /jobs?client&state&limit")
    List<JobView> jobs(Requests.JobFilter filter);

    /** One job with its log. */
    @Route("GET /jobs/{id}")
    JobView job(UUID id);

    /** Asks a running job to stop. Returns the job as it stands, possibly still OPEN. */
    @Route("POST /jobs/{id}/cancel")
    JobView cancelJob(UUID id);

    /** Data pieces, newest first. */
    @Route("GET /pieces?client&limit")
    List<PieceView> pieces(Requests.PieceFilter filter);

    /** One data piece. */
    @Route("GET /pieces/{id}")
    PieceView piece(UUID id);

    /** The sealed beginning of a data piece, as its storage has it: what a grant is made from. */
    @Route("GET /pieces/{id}/header")
    SealedPiece sealedPiece(UUID id);

    /** Entries of a data piece's tree, opened by an agent: servers have no keys. Bounded: 100,000. */
    @Route(
            value = "GET /pieces/{piece}/entries?path&recursive&via&grant",
            patience = Route.Patience.LONG)
    List<EntryView> ls(Requests.Listing request);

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

    /** What monitoring wants to know of this node. Answered here, from what it knows; cheap. */
    @Route("GET /metrics")
    MetricsView metrics();

    /** What became of a site that returned. */
    @Route("GET /reconcile")
    ReconcileView reconcileReport();

    /** Makes one change of the returned site here too, unless ours has changed since it was seen. */
    @Route("POST /reconcile/apply")
    Saved<ReconcileView.Setting> reconcileApply(Requests.Reapply request);

    /** Signs every report of a return: the way home is free. Harmless when repeated. */
    @Route("POST /reconcile/sign")
    Saved<ReconcileView> reconcileSign(Requests.Sign request);

    /** The storages, and which site's stores their jobs use. Asks both stores and the catalogs. */
    @Route(value = "GET /storages", patience = Route.Patience.LONG)
    List<StorageView> storages();

    /** From now on the other site's store is used in place of one that is lost. */
    @Route(value = "POST /storages/failover", patience = Route.Patience.LONG)
    Saved<StorageView> storageFailover(Requests.StorageMove request);

    /** A healed storage takes over again. Refused while it lacks a piece, or a job uses the other. */
    @Route(value = "POST /storages/failback", patience = Route.Patience.LONG)
    Saved<StorageView> storageFailback(Requests.StorageMove request);

    /**
     * Has the stores of both sites read themselves through, or says how far they are. They go on while they
     * are asked at least once a minute.
     */
    @Route(value = "POST /verifications", patience = Route.Patience.LONG)
    VerificationView verify(Requests.Verify request);

    /** How an identifier would be dialled now. A refusal is part of the answer, not an exception. */
    @Route("GET /resolve?identifier")
    IdentifierView resolve(String identifier);

    /**
     * Plays a failover through in a sandbox at a node of the passive site, restores samples, and keeps
     * the report in the resource DB; blocks until the sandbox is gone. Production is not touched.
     */
    @Route(value = "POST /rehearsals", patience = Route.Patience.MOVE)
    RehearsalView rehearse(Requests.Rehearsal request);
}
