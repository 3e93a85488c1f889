package io.holdfast.harness.checker;

import io.holdfast.harness.history.Operation;
import io.holdfast.harness.history.OperationType;
import java.util.List;

/** Checks that no storage or catalog accepts a request from a lower epoch than the highest it has seen. */
public final class FencingChecker {
    private FencingChecker() {}

    public static CheckResult check(List<Operation> history) {
        CheckResult.Findings findings = new CheckResult.Findings();
        List<Operation> answered = Operation.successful(history, OperationType.STALE_ORDER);
        for (Operation order : answered) {
            if (order.flag("accepted")) {
                findings.addViolation("%s: %s of epoch %s passed, although the node obeys %s."
                        .formatted(order, order.text("call"), order.text("epoch"), order.text("obeyed")));
            }
        }
        Operation.ofType(history, OperationType.STALE_ORDER).stream()
                .map(order -> order.text("call"))
                .distinct()
                .forEach(call -> findings.requireEvidence(
                        answered.stream()
                                .filter(order -> order.text("call").equals(call))
                                .toList(),
                        "answer to a stale " + call));
        findings.requireEvidence(answered, "stale order");
        return findings.toResult("fencing", answered.size() + " stale orders answered");
    }
}
