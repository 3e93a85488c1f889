package io.holdfast.harness.checker;

import io.holdfast.harness.history.Operation;
import io.holdfast.harness.history.OperationType;
import io.holdfast.standard.Epoch;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * An epoch has one active site and one log, and a node's epoch never falls. Once a site is active in a higher epoch, the old one
 * is not active and acknowledges nothing. The exception is a failover that was forced on a running site, which goes on until it
 * hears of that, and then acknowledges nothing as PROTECTED.
 */
public final class EpochChecker {
    private EpochChecker() {}

    public static CheckResult check(List<Operation> history) {
        CheckResult.Findings findings = new CheckResult.Findings();
        List<Operation> healths = Operation.ok(history, OperationType.HEALTH);
        List<Operation> active =
                healths.stream().filter(op -> op.text("role").equals("ACTIVE")).toList();
        List<Operation> writes = Operation.ok(history, OperationType.WRITE);
        findings.requireAny(writes, "acknowledged write");

        Map<String, Operation> newest = new HashMap<>();
        for (Operation health : healths) {
            Operation before = newest.put(health.node(), health);
            if (before != null && epoch(health).compareTo(epoch(before)) < 0) {
                findings.violation(
                        health
                                + " is in epoch "
                                + epoch(health)
                                + ", after "
                                + epoch(before)
                                + ".");
            }
        }

        TreeMap<Epoch, Long> activeSince = new TreeMap<>();
        for (Operation health : active) {
            activeSince.merge(epoch(health), health.end(), Math::min);
            if (!epoch(health).site().word().equals(health.text("site"))) {
                findings.violation(
                        health
                                + " shows site "
                                + health.text("site")
                                + " active in epoch "
                                + epoch(health)
                                + ".");
            }
        }

        Set<String> forced =
                Operation.all(history, OperationType.FAILOVER).stream()
                        .filter(op -> op.flag("alive"))
                        .map(op -> op.text("fromEpoch"))
                        .collect(Collectors.toSet());
        for (List<Operation> acts :
                List.of(active, writes, Operation.ok(history, OperationType.BACKUP))) {
            for (Operation act : acts) {
                boolean stale =
                        activeSince.tailMap(epoch(act), false).values().stream()
                                .anyMatch(since -> since < act.start());
                if (stale
                        && (!forced.contains(act.text("epoch"))
                                || act.text("level").equals("PROTECTED"))) {
                    findings.violation(
                            act
                                    + " is of epoch "
                                    + epoch(act)
                                    + ", and began after a higher one was active.");
                }
            }
        }

        Map<String, String> lineages = new HashMap<>();
        Map<String, Operation> entries = new HashMap<>();
        for (Operation write : writes) {
            if (!lineages.computeIfAbsent(write.text("epoch"), _ -> write.text("lineage"))
                    .equals(write.text("lineage"))) {
                findings.violation(write + " is in a second log of epoch " + epoch(write) + ".");
            }
            Operation other =
                    entries.put(write.text("lineage") + " " + write.number("index"), write);
            if (other != null) {
                findings.violation(
                        write + " and " + other + " were acknowledged as the same log entry.");
            }
        }
        return findings.result(
                "epochs", healths.size() + " observations in " + activeSince.size() + " epochs");
    }

    private static Epoch epoch(Operation op) {
        return Epoch.parse(op.text("epoch"));
    }
}
