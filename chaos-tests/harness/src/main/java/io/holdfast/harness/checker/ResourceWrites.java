package io.holdfast.harness.checker;

import io.holdfast.harness.history.Operation;
import io.holdfast.harness.history.OperationType;
import io.holdfast.harness.history.Outcome;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The writes of a history, and which of them a failover was allowed to drop. A failover continues the old log from a fork index,
 * which the reconcile report names. Writes beyond it are dropped, and only UNPROTECTED ones may be.
 */
final class ResourceWrites {
    private final List<Operation> history;
    private final Map<String, Long> forkIndexByLineage = new HashMap<>();

    ResourceWrites(List<Operation> history) {
        this.history = history;
        for (Operation report : Operation.successful(history, OperationType.RECONCILE)) {
            forkIndexByLineage.put(report.text("lineage"), report.number("forkIndex"));
        }
    }

    /** Groups the operations of a type by key, for the clients whose names have the prefix. */
    Map<String, List<Operation>> byKey(OperationType type, String clientPrefix) {
        return Operation.ofType(history, type).stream()
                .filter(op -> op.client().startsWith(clientPrefix))
                .collect(Collectors.groupingBy(op -> op.text("key"), TreeMap::new, Collectors.toList()));
    }

    boolean hasForks() {
        return !forkIndexByLineage.isEmpty();
    }

    /** Whether the write was acknowledged after the sites' logs diverged, PROTECTED or not. */
    boolean isBeyondFork(Operation write) {
        return write.isOk()
                && write.number("index") > forkIndexByLineage.getOrDefault(write.text("lineage"), Long.MAX_VALUE);
    }

    /** Whether the write was acknowledged as UNPROTECTED and legitimately dropped by a failover. */
    boolean isDropped(Operation write) {
        return isBeyondFork(write) && write.text("level").equals("UNPROTECTED");
    }

    /** Whether the write was acknowledged and must still be in effect. */
    boolean isKept(Operation write) {
        return write.isOk() && !isDropped(write);
    }

    /** Whether the write may be on a log branch that a failover abandoned. */
    boolean mayBeDropped(Operation write) {
        return isDropped(write) || (hasForks() && write.outcome() == Outcome.UNKNOWN);
    }

    /** Returns the final read. If it or a failover's reconcile report is missing, records a doubt and returns empty. */
    Optional<Operation> finalRead(CheckResult.Findings findings) {
        for (Operation failover : Operation.ofType(history, OperationType.FAILOVER)) {
            String from = failover.text("fromLineage");
            if (!from.equals(failover.text("lineage")) && !forkIndexByLineage.containsKey(from)) {
                findings.addDoubt("No reconcile report says what " + failover + " dropped.");
                return Optional.empty();
            }
        }
        List<Operation> reads = Operation.successful(history, OperationType.FINAL_READ);
        findings.requireEvidence(reads, "final read");
        return reads.stream().findFirst();
    }
}
