package io.holdfast.node.api;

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
 *
 * <p>It is put together from parts, each served by a class of its own: see {@link Apis}.
 */
public interface NodeApi
        extends CoreApi,
                CatalogApi,
                DisasterApi,
                FindApi,
                GroupRestoreApi,
                ApprovalApi,
                AuditApi,
                HistoryApi,
                JobSearchApi,
                MethodApi,
                OwnerApi,
                PeopleApi {}
