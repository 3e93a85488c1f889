package io.holdfast.node.api;

/**
 * The public API of a node. Reads are served locally. Writes that this node cannot accept are forwarded to the leader of the active
 * site. A failover is served by a STANDBY node itself, without a leader.
 *
 * <p>An operator's change returns {@link Saved}, which is PROTECTED or UNPROTECTED; jobs report this in {@link JobView.Safety}.
 * Failover and switchover report their steps instead: a failover proceeds without the other site, while a switchover ends only when
 * both sites have acknowledged it.
 *
 * <p>Every method may throw {@link ApiException} and blocks until it has an answer; callers use a
 * thread of their own. Implementations are thread-safe.
 *
 * <p>It is composed of parts, each implemented by its own class; see {@link Apis}.
 */
public interface NodeApi
        extends CoreApi,
                BrowseApi,
                ImportApi,
                CatalogApi,
                DiagnosticsApi,
                DisasterApi,
                FindApi,
                GroupRestoreApi,
                GuestApi,
                ApprovalApi,
                AuditApi,
                HistoryApi,
                JobSearchApi,
                MethodApi,
                OwnerApi,
                PeopleApi,
                PlanApi,
                RestorePointApi,
                UndoApi,
                VaultApi {}
