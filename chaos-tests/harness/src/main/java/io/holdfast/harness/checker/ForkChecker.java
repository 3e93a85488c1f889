package io.holdfast.harness.checker;

import io.holdfast.harness.history.Operation;
import io.holdfast.harness.history.OperationType;
import io.holdfast.harness.history.Outcome;
import io.holdfast.standard.Epoch;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Checks that every acknowledged write is in effect at the end, or is listed in the reconcile report of its fork. A report must
 * list nothing else, and no PROTECTED write may be dropped.
 */
public final class ForkChecker {
    private static final Comparator<Operation> LOG_ORDER = Comparator.comparing(
                    (Operation write) -> Epoch.parse(write.text("epoch")))
            .thenComparingLong(write -> write.number("index"));

    private ForkChecker() {}

    public static CheckResult check(List<Operation> history) {
        CheckResult.Findings findings = new CheckResult.Findings();
        ResourceWrites writes = new ResourceWrites(history);
        Map<String, List<Operation>> byKey = writes.byKey(OperationType.WRITE, "");
        List<Operation> acknowledged = Operation.successful(history, OperationType.WRITE);
        List<Operation> reports = Operation.successful(history, OperationType.RECONCILE);
        findings.requireEvidence(acknowledged, "acknowledged write");
        for (Operation write : acknowledged) {
            if (writes.isBeyondFork(write) && !writes.isDropped(write)) {
                findings.addViolation(write + " was acknowledged as PROTECTED, and a failover left it behind.");
            }
        }
        for (Operation report : reports) {
            Map<String, String> theirs = report.map("theirs");
            byKey.forEach((key, ops) ->
                    checkReported(key, ops, report, Optional.ofNullable(theirs.get(key)), writes, findings));
        }
        Optional<Operation> last = writes.finalRead(findings);
        if (last.isPresent()) {
            Map<String, String> values = last.get().map("values");
            byKey.forEach((key, ops) -> {
                Optional<Operation> newest = ops.stream().filter(writes::isKept).max(LOG_ORDER);
                String value = values.getOrDefault(key, "");
                if (!value.equals(valueOf(newest))
                        && !valuesOfUnknownWrites(ops).contains(value)) {
                    findings.addViolation("Resource %s ends as '%s', not as '%s'%s."
                            .formatted(
                                    key,
                                    value,
                                    valueOf(newest),
                                    newest.map(write -> " of " + write).orElse("")));
                }
            });
        }
        return findings.toResult(
                "fork",
                "%d writes, %d dropped at %d forks"
                        .formatted(
                                acknowledged.size(),
                                acknowledged.stream().filter(writes::isDropped).count(),
                                reports.size()));
    }

    private static void checkReported(
            String key,
            List<Operation> ops,
            Operation report,
            Optional<String> reported,
            ResourceWrites writes,
            CheckResult.Findings findings) {
        Optional<Operation> newest = ops.stream()
                .filter(write ->
                        writes.isBeyondFork(write) && write.text("lineage").equals(report.text("lineage")))
                .max(LOG_ORDER);
        Set<String> possible = Stream.concat(
                        newest.stream().map(write -> write.text("value")), valuesOfUnknownWrites(ops).stream())
                .collect(Collectors.toSet());
        if (reported.isPresent()) {
            if (!possible.contains(reported.get())) {
                findings.addViolation("%s shows %s as '%s', which the old site did not end with."
                        .formatted(report, key, reported.get()));
            }
        } else if (newest.isPresent() && !(possible.contains("") && mayBeAbsentAtFork(ops, newest.get(), writes))) {
            findings.addViolation(report + " lacks " + key + ", although " + newest.get() + " was dropped.");
        }
    }

    /** A resource that was made and deleted after the logs diverged has not changed, and needs no line in the report. */
    private static boolean mayBeAbsentAtFork(List<Operation> ops, Operation dropped, ResourceWrites writes) {
        Optional<Operation> base = ops.stream()
                .filter(write -> writes.isKept(write) && LOG_ORDER.compare(write, dropped) < 0)
                .max(LOG_ORDER);
        return valueOf(base).isEmpty() || valuesOfUnknownWrites(ops).contains("");
    }

    private static Set<String> valuesOfUnknownWrites(List<Operation> ops) {
        return ops.stream()
                .filter(write -> write.outcome() == Outcome.UNKNOWN)
                .map(write -> write.text("value"))
                .collect(Collectors.toSet());
    }

    private static String valueOf(Optional<Operation> write) {
        return write.map(op -> op.text("value")).orElse("");
    }
}
