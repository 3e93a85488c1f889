package io.holdfast.node.health;

import io.holdfast.node.config.NodeStartHint;
import io.holdfast.node.health.HealthChecks.Fact;
import io.holdfast.node.state.PoolQueries;
import io.holdfast.node.state.StateQueries;
import io.holdfast.standard.AbsentMember;
import io.holdfast.standard.DeviceResource;
import io.holdfast.standard.PoolResource;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** The {@link HealthChecks} for absent pool members. Pure. */
public final class PoolHealthChecks {
    private PoolHealthChecks() {}

    public static List<Fact> facts(StateQueries queries) {
        List<Fact> facts = new ArrayList<>();
        for (PoolResource pool : PoolQueries.all(queries.state())) {
            for (AbsentMember member : PoolQueries.absentMembers(queries.state(), pool)) {
                boolean inPool = pool.member(member.node()).isPresent();
                queries.devices().stream()
                        .filter(device -> device.storages().contains(member.node()))
                        .forEach(device -> facts.add(memberAbsent(member, device, inPool)));
            }
        }
        return facts;
    }

    /** A pool member that is or was away, the device that names it, and whether its pool still has it. */
    private static Fact memberAbsent(AbsentMember member, DeviceResource device, boolean inPool) {
        String node = member.node();
        String remove = device.storages().stream()
                .filter(other -> !other.equals(node))
                .collect(Collectors.joining(",", "holdfast device set " + device.name() + " --storages ", ""));
        String away = "has been away or unable to write since " + member.since() + ". Its share ";
        String rejoin =
                "stop it, move the contents of its data/store away, and start it; it then prints the command for a new store";
        return switch (member.state()) {
            case WAITING -> {
                String rebuildPlan = device.rebuildAfter()
                        .map(after -> "will be rebuilt on the others from "
                                + member.since().plus(after))
                        .orElse("is not rebuilt automatically");
                yield memberProblem(
                        node,
                        "%s%s. To begin now: %s. To keep it, start it".formatted(away, rebuildPlan, remove),
                        NodeStartHint.startCommand(node));
            }
            case BLOCKED ->
                memberProblem(
                        node,
                        "%sis not rebuilt, because %s (runbook: Lost pool member). If you can, start it"
                                .formatted(away, member.obstacle()),
                        NodeStartHint.startCommand(node));
            case EVICTED ->
                inPool
                        ? memberProblem(
                                node,
                                away + "is being rebuilt on the others. If it returns first, it stays a member",
                                "holdfast storage pool")
                        : memberProblem(
                                node,
                                away
                                        + "was rebuilt on the others. If it returns, it joins again once its store is empty. If it is gone for good, remove it",
                                remove);
            case RETURNED ->
                memberProblem(
                        node,
                        "is back, but its share was rebuilt meanwhile. To remove it: %s. To let it join again, %s"
                                .formatted(remove, rejoin),
                        "holdfast storage pool --wait 86400");
        };
    }

    private static Fact memberProblem(String node, String description, String command) {
        return Fact.stated("pool-member", "node " + node, "Pool member " + node + " " + description, command);
    }
}
