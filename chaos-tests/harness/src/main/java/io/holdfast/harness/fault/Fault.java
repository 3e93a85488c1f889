package io.holdfast.harness.fault;

import java.util.List;

/** The kinds of fault. Each has targets, which say where it is injected or how. */
public enum Fault {
    KILL(Scope.PROCESS, "leader other active-site passive-site all agent", "SIGKILL, then a restart"),
    PAUSE(Scope.PROCESS, "leader other active-site passive-site", "SIGSTOP for some seconds"),
    LONG_PAUSE(Scope.ALONE, "leader other", "SIGSTOP for 70 s, after which a node exits"),
    PARTITION(Scope.NETWORK, "sites leader", "no packet passes between the sites, or to and from the leader"),
    ONE_WAY(Scope.NETWORK, "from-active to-active", "one site cannot call the other, but can be called"),
    BRIDGE(Scope.NETWORK, "random", "two groups are cut apart, and one machine reaches both"),
    DELAY(Scope.NETWORK, "sites", "50 to 250 ms in each direction"),
    LOSS(Scope.NETWORK, "sites", "5 to 25 % of the packets are dropped"),
    CLOCK(Scope.PROCESS, "leader other", "the wall clock jumps by 3 minutes or 2 hours, forward or back"),
    FULL_DISK(Scope.ALONE, "active-store passive-store", "no free block is left"),
    POWER_LOSS(Scope.PROCESS, "leader active-site passive-site all", "SIGKILL, and all writes without fsync are lost"),
    BIT_ROT(Scope.ALONE, "active-store passive-store", "a bit flips in a pack file"),
    WIPE(Scope.ALONE, "passive-store other", "a member loses its disk and is readmitted"),
    SITE_LOSS(Scope.ALONE, "active-site", "the site is killed, the other takes over, the first returns"),
    SERVER_LOSS(
            Scope.ALONE,
            "active-site",
            "the site's servers are killed, and DR serves the clients that are still alive"),
    FORCED_FAILOVER(Scope.ALONE, "partitioned connected", "a failover while the active site runs"),
    SWITCHOVER(Scope.ALONE, "loop", "planned switchovers, there and back"),
    REHEARSAL(Scope.ALONE, "passive-site", "a DR rehearsal beside the workloads"),
    TASK_KILL(Scope.ALONE, Fault.POOL_TASKS, "SIGKILL of a pool member while the task runs on it; needs --layout pool"),
    TASK_PARTITION(
            Scope.ALONE, Fault.POOL_TASKS, "a pool member is cut off while the task runs on it; needs --layout pool");

    private static final String POOL_TASKS = "mark scrub verify rebalance";

    /** Which faults may overlap: a NETWORK fault with a PROCESS fault. An ALONE fault needs a cluster in SYNC. */
    enum Scope {
        NETWORK,
        PROCESS,
        ALONE
    }

    private final Scope scope;
    private final String targets;
    private final String description;

    Fault(Scope scope, String targets, String description) {
        this.scope = scope;
        this.targets = targets;
        this.description = description;
    }

    Scope scope() {
        return scope;
    }

    public List<String> targets() {
        return List.of(targets.split(" "));
    }

    public String description() {
        return description;
    }

    /** Whether the fault targets the tasks of a storage pool. */
    public boolean needsPool() {
        return this == TASK_KILL || this == TASK_PARTITION;
    }

    /** Whether an affected node may exit by itself, as it does when it cannot write or was paused for a minute. */
    boolean mayCauseExit() {
        return this == FULL_DISK || this == LONG_PAUSE;
    }
}
