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
 * Checks that an epoch has one active site and one log, and that a node's epoch never decreases. Once a site is active in a
 * higher epoch, the old site is not active and acknowledges nothing. The exception is a failover forced on a running site: that
 * site continues until it learns of the failover, but acknowledges nothing as PROTECTED.
 */
public final class EpochChecker {
    private static final long MAX_STEP_DOWN_MICROS = 10_000_000;

    private EpochChecker() {}

    public static CheckResult check(List<Operation> history) {
        CheckResult.Findings findings = new CheckResult.Findings();
        List<Operation> healths = Operation.successful(history, OperationType.HEALTH);
        List<Operation> active = healths.stream()
                .filter(op -> isActive(op) && isEpochOfOwnSite(op) && op.flag("writable"))
                .toList();
        List<Operation> writes = Operation.successful(history, OperationType.WRITE);
        findings.requireEvidence(writes, "acknowledged write");

        Map<String, Operation> newest = new HashMap<>();
        for (Operation health : healths) {
            Operation before = newest.put(health.node(), health);
            if (before != null && epoch(health).compareTo(epoch(before)) < 0) {
                findings.addViolation("%s is in epoch %s, after %s.".formatted(health, epoch(health), epoch(before)));
            }
        }

        TreeMap<Epoch, Long> activeSince = new TreeMap<>();
        active.forEach(health -> activeSince.merge(epoch(health), health.end(), Math::min));
        checkSteppingDown(healths, findings);

        Set<String> forced = Operation.ofType(history, OperationType.FAILOVER).stream()
                .filter(op -> op.flag("alive"))
                .map(op -> op.text("fromEpoch"))
                .collect(Collectors.toSet());
        for (List<Operation> acts : List.of(active, writes, Operation.successful(history, OperationType.BACKUP))) {
            for (Operation act : acts) {
                boolean stale =
                        activeSince.tailMap(epoch(act), false).values().stream().anyMatch(since -> since < act.start());
                if (stale
                        && (!forced.contains(act.text("epoch"))
                                || act.text("level").equals("PROTECTED"))) {
                    findings.addViolation(
                            "%s is of epoch %s, and began after a higher one was active.".formatted(act, epoch(act)));
                }
            }
        }

        Map<String, String> lineages = new HashMap<>();
        Map<String, Operation> entries = new HashMap<>();
        for (Operation write : writes) {
            if (!lineages.computeIfAbsent(write.text("epoch"), _ -> write.text("lineage"))
                    .equals(write.text("lineage"))) {
                findings.addViolation(write + " is in a second log of epoch " + epoch(write) + ".");
            }
            Operation other = entries.put(write.text("lineage") + " " + write.number("index"), write);
            if (other != null) {
                findings.addViolation(write + " and " + other + " were acknowledged as the same log entry.");
            }
        }
        return findings.toResult("epochs", healths.size() + " observations in " + activeSince.size() + " epochs");
    }

    /**
     * Allows a short delay: a call from the other site raises a node's epoch, which stops its writes, just before its role
     * changes.
     */
    private static void checkSteppingDown(List<Operation> healths, CheckResult.Findings findings) {
        Map<String, Long> since = new HashMap<>();
        for (Operation health : healths) {
            if (!isActive(health) || isEpochOfOwnSite(health)) {
                since.remove(health.node());
            } else if (health.start() - since.computeIfAbsent(health.node(), _ -> health.end())
                    > MAX_STEP_DOWN_MICROS) {
                findings.addViolation("%s still shows site %s active in epoch %s."
                        .formatted(health, health.text("site"), epoch(health)));
            }
        }
    }

    private static boolean isActive(Operation health) {
        return health.text("role").equals("ACTIVE");
    }

    private static boolean isEpochOfOwnSite(Operation health) {
        return epoch(health).site().word().equals(health.text("site"));
    }

    private static Epoch epoch(Operation op) {
        return Epoch.parse(op.text("epoch"));
    }
}
