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
    Site active() {
        return Site.ofWord(status.activeSite());
    }

    Site passive() {
        return SiteOperator.other(active());
    }

    List<String> resolve(String target) {
        String leader = Objects.requireNonNull(status.leader());
        return switch (target) {
            case "leader" -> List.of(leader);
            case "other" -> anyOf(except(machines.servers(), List.of(leader)));
            case "active-site" -> machines.servers(active());
            case "passive-site" -> machines.servers(passive());
            case "active-store" -> machines.servers(active()).subList(0, 1);
            case "passive-store" -> machines.servers(passive()).subList(0, 1);
            case "all" -> machines.servers();
            case "agent" -> except(machines.agents(), machines.all(passive()));
            default -> throw new IllegalArgumentException("no machines are called " + target);
        };
    }

    List<String> anyOf(List<String> candidates) {
        return List.of(candidates.get(random.nextInt(candidates.size())));
    }

    List<String> rest(List<String> some) {
        return except(machines.all(), some);
    }

    static List<String> except(List<String> all, List<String> some) {
        return all.stream().filter(machine -> !some.contains(machine)).toList();
    }
}
