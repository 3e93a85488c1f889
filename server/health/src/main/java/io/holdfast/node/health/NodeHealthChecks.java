package io.holdfast.node.health;

import static io.holdfast.node.health.HealthChecks.MAX_CLOCK_SKEW;
import static io.holdfast.node.health.HealthChecks.formatDuration;

import io.holdfast.node.api.StatusView.Need;
import io.holdfast.node.health.HealthChecks.Fact;
import io.holdfast.standard.Micros;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The {@link HealthChecks} for a node's console, ports and clock. Pure. */
final class NodeHealthChecks {
    private NodeHealthChecks() {}

    static Need consoleProblem(Fact.Console f) {
        return new Need(
                "console",
                "node " + f.node(),
                f.runs()
                        ? "Node " + f.node() + ": " + f.why()
                        : "The console of node %s has not started. %s. Fix that, and restart the node"
                                .formatted(f.node(), f.why()),
                "holdfast node show " + f.node());
    }

    static Need portFlooded(Fact.Flooded f) {
        String port = f.flood().port() + " of node " + f.node();
        String who = f.flood().who();
        String culprit = who.isEmpty()
                ? f.client().map(c -> ", the address of client " + c).orElse("")
                : ", by " + who;
        return new Need(
                "flood",
                "port " + port,
                "Port %s is flooded, or was in the last minutes, from %s%s. That address is throttled, and others may be delayed."
                                .formatted(port, f.flood().from(), culprit)
                        + " Block it at the firewall, and revoke the client if it is compromised",
                "holdfast certificates");
    }

    /** Reports the clocks that deviate from the median. With only two nodes, reports the one that is ahead and names both. */
    static List<Need> skewedClocks(Fact.Clocks f) {
        List<Map.Entry<String, Long>> sorted = new TreeMap<>(f.offsetMicrosByNode())
                .entrySet().stream().sorted(Map.Entry.comparingByValue()).toList();
        if (sorted.isEmpty()) {
            return List.of();
        }
        Map.Entry<String, Long> median = sorted.get((sorted.size() - 1) / 2);
        return sorted.stream()
                .filter(e -> Math.abs(e.getValue() - median.getValue()) >= Micros.of(MAX_CLOCK_SKEW))
                .sorted(Map.Entry.comparingByKey(Comparator.naturalOrder()))
                .map(e -> clockSkew(e, median, sorted.size()))
                .toList();
    }

    private static Need clockSkew(Map.Entry<String, Long> skewed, Map.Entry<String, Long> median, int nodes) {
        long ahead = skewed.getValue() - median.getValue();
        return new Need(
                "clock",
                "node " + skewed.getKey(),
                "The clock of node %s is %s%s the clock of node %s%s"
                        .formatted(
                                skewed.getKey(),
                                formatDuration(Math.abs(ahead)),
                                ahead > 0 ? " ahead of" : " behind",
                                median.getKey(),
                                nodes == 2 ? "; one of the two is wrong" : ""),
                "timedatectl set-ntp true");
    }

    static Need clockJumped(Fact.ClockJumped f) {
        return new Need(
                "clock",
                "expiry at node " + f.node(),
                "The clock of node %s has jumped ahead, or its machine was off for long. No backup expires for %s. Correct the clock, or confirm that it is right"
                        .formatted(f.node(), formatDuration(f.pauseMicros())),
                "holdfast retention confirm-clock");
    }

    static Need stateNotCopied(Fact.RecordNotCopied f) {

        return new Need(
                "record-not-copied",
                f.node(),
                "Node " + f.node() + " cannot copy the cluster state into its store: " + f.why(),
                "holdfast node show " + f.node());
    }

    static Need auditNotWritten(Fact.AuditNotKept f) {
        return new Need(
                "audit-not-kept",
                "node " + f.node(),
                "Node " + f.node() + " cannot write the audit log: " + f.why(),
                "holdfast audit verify");
    }
}
