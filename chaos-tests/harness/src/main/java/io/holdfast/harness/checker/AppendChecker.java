package io.holdfast.harness.checker;

import io.holdfast.harness.history.Operation;
import io.holdfast.harness.history.OperationType;
import io.holdfast.harness.history.Outcome;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Checks that each list ends with every acknowledged element once, no refused one, and in an order that respects real time; every read is a
 * prefix of it. A write has one key, so a cycle among writes would show as a wrong order within one list.
 */
public final class AppendChecker {
    private static final String NAME = "append";

    private AppendChecker() {}

    public static CheckResult check(List<Operation> history) {
        CheckResult.Findings findings = new CheckResult.Findings();
        ResourceWrites writes = new ResourceWrites(history);
        Map<String, List<Operation>> byKey = writes.byKey(OperationType.WRITE, NAME);
        Map<String, List<Operation>> reads = writes.byKey(OperationType.READ, NAME);
        List<Operation> kept = byKey.values().stream()
                .flatMap(List::stream)
                .filter(writes::isKept)
                .toList();
        findings.requireEvidence(kept, "acknowledged append");
        writes.finalRead(findings)
                .map(last -> last.map("values"))
                .ifPresent(values -> byKey.forEach((key, ops) -> {
                    Map<String, Operation> appends = new HashMap<>();
                    ops.forEach(op -> appends.put(elements(op.text("value")).getLast(), op));
                    List<String> list = elements(values.getOrDefault(key, ""));
                    checkList(key, list, appends, writes, findings);
                    for (Operation read : reads.getOrDefault(key, List.of())) {
                        if (!isPrefix(elements(read.text("value")), list, appends, writes)) {
                            findings.addViolation(
                                    "%s of %s is no prefix of the final list %s.".formatted(read, key, list));
                        }
                    }
                }));
        return findings.toResult(NAME, kept.size() + " appends to " + byKey.size() + " lists");
    }

    private static void checkList(
            String key,
            List<String> list,
            Map<String, Operation> appends,
            ResourceWrites writes,
            CheckResult.Findings findings) {
        if (Set.copyOf(list).size() < list.size()) {
            findings.addViolation("List " + key + " has an element twice: " + list + ".");
        }
        appends.forEach((element, append) -> {
            if (writes.isKept(append) && !list.contains(element)) {
                findings.addViolation("List " + key + " has lost element " + element + " of " + append + ".");
            }
        });
        long latestStart = 0;
        for (String element : list) {
            Operation append = appends.get(element);
            if (append == null || append.outcome() == Outcome.FAILED) {
                findings.addViolation(
                        "List %s has element %s, which was refused or never sent.".formatted(key, element));
                continue;
            }
            if (append.isOk() && append.end() < latestStart) {
                findings.addViolation(
                        "In list %s, %s follows an append that began after it had ended.".formatted(key, append));
            }
            latestStart = Math.max(latestStart, append.start());
        }
    }

    /** A read from a log branch abandoned in a failover may end with elements that the failover dropped. */
    private static boolean isPrefix(
            List<String> read, List<String> list, Map<String, Operation> appends, ResourceWrites writes) {
        int common = 0;
        while (common < Math.min(read.size(), list.size()) && read.get(common).equals(list.get(common))) {
            common++;
        }
        return read.stream().skip(common).allMatch(element -> {
            Operation append = appends.get(element);
            return append != null && writes.mayBeDropped(append) && !list.contains(element);
        });
    }

    private static List<String> elements(String value) {
        return value.isEmpty() ? List.of() : List.of(value.split(" "));
    }
}
