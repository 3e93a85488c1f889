package io.holdfast.harness.checker;

import io.holdfast.harness.history.Operation;
import io.holdfast.harness.history.OperationType;
import io.holdfast.harness.history.Outcome;
import java.util.List;

/** The checks of every run, whatever its workloads. */
public final class RunChecker {
    /** How long after its fault was healed a process may still exit. */
    private static final long EXIT_GRACE_MICROS = 60_000_000;

    private RunChecker() {}

    /** Checks that each fault had a visible effect; a run of harmless faults proves nothing. */
    public static CheckResult checkFaults(List<Operation> history) {
        CheckResult.Findings findings = new CheckResult.Findings();
        List<Operation> faults = Operation.ofType(history, OperationType.FAULT);
        for (Operation fault : faults) {
            if (!fault.isOk()) {
                findings.addDoubt(fault + ", " + fault.text("fault") + ": " + fault.text("error"));
            }
        }
        return findings.toResult(
                "faults",
                "%s of %s had an effect"
                        .formatted(faults.stream().filter(Operation::isOk).count(), faults.size()));
    }

    /** Checks that the cluster recovers from every fault, and that a process exits only where that is its documented reaction. */
    public static CheckResult checkLiveness(List<Operation> history) {
        CheckResult.Findings findings = new CheckResult.Findings();
        List<Operation> recoveries = Operation.ofType(history, OperationType.RECOVER);
        for (OperationType type : List.of(
                OperationType.RECOVER, OperationType.FAILOVER, OperationType.SWITCHOVER, OperationType.RECONCILE)) {
            Operation.ofType(history, type).stream()
                    .filter(op -> op.outcome() != Outcome.OK)
                    .forEach(op -> findings.addViolation(op + ": " + op.text("error")));
        }
        List<Operation> exits = Operation.ofType(history, OperationType.EXIT);
        for (Operation exit : exits) {
            if (Operation.ofType(history, OperationType.FAULT).stream().noneMatch(fault -> explainsExit(fault, exit))) {
                findings.addViolation(
                        "%s with code %s; see logs/%s.".formatted(exit, exit.number("code"), exit.text("log")));
            }
        }
        findings.requireEvidence(recoveries, "recovery");
        return findings.toResult("liveness", recoveries.size() + " recoveries, " + exits.size() + " exits");
    }

    private static boolean explainsExit(Operation fault, Operation exit) {
        return fault.flag("mayExit")
                && fault.list("machines").contains(exit.node())
                && exit.start() > fault.start()
                && exit.start() < fault.end() + EXIT_GRACE_MICROS;
    }
}
