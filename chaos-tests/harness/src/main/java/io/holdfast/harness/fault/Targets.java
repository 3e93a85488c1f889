package io.holdfast.harness.fault;

import io.holdfast.harness.cluster.ClusterMachines;
import io.holdfast.harness.cluster.SiteOperator;
import io.holdfast.node.api.StatusView;
import io.holdfast.standard.Site;
import java.util.List;
import java.util.Objects;
import java.util.random.RandomGenerator;

/**
 * Resolves a fault's target name to machines.
 *
 * @param status the cluster's status at the start of the round
 */
record Targets(ClusterMachines machines, StatusView status, RandomGenerator random) {
    Site activeSite() {
        return Site.ofWord(status.activeSite());
    }

    Site passiveSite() {
        return SiteOperator.otherSite(activeSite());
    }

    List<String> resolve(String target) {
        String leader = Objects.requireNonNull(status.leader());
        return switch (target) {
            case "leader" -> List.of(leader);
            case "other" -> pickOne(except(machines.servers(), List.of(leader)));
            case "active-site" -> machines.servers(activeSite());
            case "passive-site" -> machines.servers(passiveSite());
            case "active-store" -> machines.servers(activeSite()).subList(0, 1);
            case "passive-store" -> machines.servers(passiveSite()).subList(0, 1);
            case "all" -> machines.servers();
            case "agent" -> except(machines.agents(), machines.all(passiveSite()));
            default -> throw new IllegalArgumentException("no machines are called " + target);
        };
    }

    List<String> pickOne(List<String> candidates) {
        return List.of(candidates.get(random.nextInt(candidates.size())));
    }

    List<String> allExcept(List<String> excluded) {
        return except(machines.all(), excluded);
    }

    static List<String> except(List<String> all, List<String> excluded) {
        return all.stream().filter(machine -> !excluded.contains(machine)).toList();
    }
}
