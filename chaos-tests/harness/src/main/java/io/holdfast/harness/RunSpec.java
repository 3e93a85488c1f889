package io.holdfast.harness;

import io.holdfast.harness.bug.PlantedBug;
import io.holdfast.harness.cluster.ClusterSpec;
import io.holdfast.harness.cluster.Layout;
import io.holdfast.harness.fault.Fault;
import io.holdfast.harness.fault.FaultChoice;
import io.holdfast.harness.history.EnumNames;
import io.holdfast.harness.workload.Workload;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Everything that defines a run.
 *
 * @param minutes the minimum time for which faults are injected
 */
record RunSpec(
        Layout layout,
        ClusterSpec.Backend backend,
        Optional<PlantedBug> bug,
        Set<Workload> workloads,
        List<FaultChoice> faults,
        long seed,
        double minutes) {
    RunSpec {
        workloads = Workload.withPrerequisites(workloads);
    }

    Duration duration() {
        return Duration.ofMillis(Math.round(minutes * 60_000));
    }

    ClusterSpec cluster() {
        return new ClusterSpec(layout, backend, faults.stream().anyMatch(choice -> choice.fault() == Fault.CLOCK), bug);
    }

    String folderName() {
        String what = bug.map(EnumNames::of)
                .orElse(faults.size() == 1 ? EnumNames.of(faults.getFirst().fault()) : faults.size() + "-faults");
        return EnumNames.of(layout) + "-" + what + "-" + seed;
    }

    /** Returns the command line that repeats this run. */
    String command() {
        return "ops/chaos --workload %s --fault %s --seed %s --minutes %s --layout %s --backend %s%s"
                .formatted(
                        workloads.size() == Workload.values().length
                                ? "all"
                                : workloads.stream().map(EnumNames::of).collect(Collectors.joining(",")),
                        faults.isEmpty()
                                ? "none"
                                : faults.stream().map(FaultChoice::toString).collect(Collectors.joining(",")),
                        seed,
                        BigDecimal.valueOf(minutes).stripTrailingZeros().toPlainString(),
                        EnumNames.of(layout),
                        EnumNames.of(backend),
                        bug.map(planted -> " --plant " + EnumNames.of(planted)).orElse(""));
    }
}
