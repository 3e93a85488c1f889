package io.holdfast.harness.history;

/** The kinds of operation. Each names its fields: those of the invocation, then those of the result. */
public enum OperationType {
    /**
     * A write of a resource: {@code key}, {@code value} (empty deletes it), {@code expected} version (-1 for any);
     * {@code version}, {@code level}, {@code epoch}, {@code lineage}, {@code index}.
     */
    WRITE,
    /** A read of a resource, which may be stale: {@code key}; {@code value}, {@code version}. */
    READ,
    /** All resources after the last fault: {@code values} and {@code versions} by key. */
    FINAL_READ,
    /** A backup until the end of its job: {@code content} (a hash), {@code bytes}; {@code piece}, {@code epoch}. */
    BACKUP,
    /** The backups that are shown as DR_PROTECTED for the first time: {@code pieces}. */
    LIST_PROTECTED,
    /** A restore: {@code piece}, {@code required} if it must succeed; {@code content}. */
    RESTORE,
    /** An expiry: {@code piece}. */
    EXPIRE,
    /** A verification of all stores: {@code problems}. */
    VERIFY,
    /** One site's catalog: {@code site}, {@code last} after the last fault; {@code sizes} by piece. */
    READ_CATALOG,
    /** A mark or sweep that has ended: {@code store}, {@code epoch}, {@code work}, {@code result}, {@code frames}. */
    GC_RUN,
    /** A node's health: {@code site}, {@code role}, {@code epoch}, {@code writable}. */
    HEALTH,
    /** A request with an outdated epoch: {@code call}, {@code epoch}, {@code obeyed}; {@code accepted}. */
    STALE_ORDER,
    /** A failover: {@code fromEpoch}, {@code fromLineage}, {@code alive} if the old site runs; {@code epoch}, {@code lineage}. */
    FAILOVER,
    /** A planned switchover: {@code to}; {@code epoch}. */
    SWITCHOVER,
    /** The report on a returned site: {@code lineage}; {@code forkIndex}, {@code theirs} by key. */
    RECONCILE,
    /** A wait for the cluster to recover. */
    RECOVER,
    /** A fault until it is healed: {@code fault}, {@code target}, {@code mayExit}; {@code machines}, {@code injected}, {@code evidence}. */
    FAULT,
    /** The wait for the work of a pool's task after a fault: {@code fault}, {@code task}, {@code hit} if it was running. */
    POOL_TASK,
    /** A process that ended by itself: {@code code}, {@code log}. */
    EXIT
}
