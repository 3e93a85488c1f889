package io.holdfast.harness;

import io.holdfast.harness.bug.PlantedBug;
import io.holdfast.harness.cluster.ClusterSpec.Backend;
import io.holdfast.harness.cluster.Layout;
import io.holdfast.harness.fault.Fault;
import io.holdfast.harness.fault.FaultChoice;
import io.holdfast.harness.workload.Workload;
import java.util.Arrays;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Named lists of runs. */
enum Suite {
    CI("all workloads under mixed faults on two nodes, first in namespaces and then in containers"),
    LAYOUTS("mixed faults on six nodes, with a witness, and with a pool"),
    POOL("a pool whose members are killed and cut off during each kind of task"),
    MATRIX("every fault in a run of its own, with all workloads"),
    BUGS("each planted bug; passes when all are found");

    /** Shorter than one pass through the faults, so a run ends as soon as each fault has been injected. */
    private static final double MIN_MINUTES = 0.1;

    private final String description;

    Suite(String description) {
        this.description = description;
    }

    String description() {
        return description;
    }

    /** @param matrixFaults the faults of {@link #MATRIX}; the other suites have their own */
    List<RunSpec> runs(Layout layout, Backend backend, List<FaultChoice> matrixFaults, long seed) {
        return switch (this) {
            case CI -> List.of(mixedRun(layout, backend, ciFaults(backend), seed));
            case LAYOUTS ->
                Stream.of(Layout.SIX_NODES, Layout.WITNESS, Layout.POOL)
                        .map(shape -> mixedRun(shape, backend, "kill,pause,partition,bridge,site-loss", seed))
                        .toList();
            case POOL ->
                List.of(new RunSpec(
                        Layout.POOL,
                        backend,
                        Optional.empty(),
                        Set.of(Workload.BACKUPS, Workload.GC),
                        parseFaults("task-kill,task-partition"),
                        seed,
                        MIN_MINUTES));
            // The clock fault comes last, because it needs a cluster of its own.
            case MATRIX ->
                matrixFaults.stream()
                        .sorted(Comparator.comparing(choice -> choice.fault() == Fault.CLOCK))
                        .map(fault -> new RunSpec(
                                layout,
                                backend,
                                Optional.empty(),
                                EnumSet.allOf(Workload.class),
                                List.of(fault),
                                seed,
                                0.25))
                        .toList();
            case BUGS ->
                Arrays.stream(PlantedBug.values())
                        .map(bug -> bugRun(bug, backend, seed))
                        .toList();
        };
    }

    private static RunSpec mixedRun(Layout layout, Backend backend, String faults, long seed) {
        return new RunSpec(
                layout,
                backend,
                Optional.empty(),
                EnumSet.allOf(Workload.class),
                parseFaults(faults),
                seed,
                MIN_MINUTES);
    }

    /** The workload whose checker must find a bug. */
    static Workload detectingWorkload(PlantedBug bug) {
        return switch (bug) {
            case NO_FSYNC -> Workload.BACKUPS;
            case NO_EPOCH_CHECK -> Workload.FENCING;
            case ACK_WITHOUT_PROMISE -> Workload.FORK;
            case SWEEP_AFTER_ONE_MARK -> Workload.GC;
            case OUTBOX_OUTSIDE_TRANSACTION -> Workload.CATALOG;
        };
    }

    private static RunSpec bugRun(PlantedBug bug, Backend backend, long seed) {
        String fault = switch (bug) {
            case NO_FSYNC -> "power-loss:all";
            case NO_EPOCH_CHECK -> "switchover";
            case ACK_WITHOUT_PROMISE -> "forced-failover:connected";
            case SWEEP_AFTER_ONE_MARK -> "kill:agent";
            case OUTBOX_OUTSIDE_TRANSACTION -> "kill:leader";
        };
        // The probe's protected backup and frequent writes give each bug something to lose.
        return new RunSpec(
                Layout.TWO_NODES,
                backend,
                Optional.of(bug),
                Set.of(detectingWorkload(bug), Workload.RECOVERY),
                parseFaults(fault),
                seed,
                0.4);
    }

    private static List<FaultChoice> parseFaults(String names) {
        return Arrays.stream(names.split(",")).map(FaultChoice::parse).toList();
    }

    private static String ciFaults(Backend backend) {
        return backend == Backend.NAMESPACES
                ? "kill,pause,partition,one-way,delay,loss,full-disk,power-loss,bit-rot,wipe,site-loss,server-loss,forced-failover:partitioned,switchover"
                : "kill,partition,power-loss,site-loss";
    }
}
