package io.holdfast.harness.checker;

import io.holdfast.harness.history.Operation;
import io.holdfast.harness.history.OperationType;
import java.util.List;
import java.util.OptionalDouble;
import java.util.function.Function;

/** Checks that the cluster acknowledges a write and completes a restore within the first fault-free minute after each fault. */
public final class RecoveryChecker {
    private static final long MAX_RECOVERY_MICROS = 60_000_000;

    private RecoveryChecker() {}

    public static CheckResult check(List<Operation> history) {
        CheckResult.Findings findings = new CheckResult.Findings();
        List<RecoveryTimes> times = RecoveryTimes.of(history);
        for (RecoveryTimes one : times) {
            double limit = (deadline(one.fault(), history) - one.fault().number("injected")) / 1e6;
            if (one.writeRto().orElse(Double.MAX_VALUE) > limit
                    || one.restoreRto().orElse(Double.MAX_VALUE) > limit) {
                findings.addViolation(
                        "No write, or no restore, succeeded within a minute of the end of %s.".formatted(one.fault()));
            }
        }
        findings.requireEvidence(Operation.successful(history, OperationType.WRITE), "acknowledged write");
        return findings.toResult(
                "recovery",
                "longest RTO %.1f s for a write, %.1f s for a restore; longest RPO %.1f s"
                        .formatted(
                                maxSeconds(times, RecoveryTimes::writeRto),
                                maxSeconds(times, RecoveryTimes::restoreRto),
                                maxSeconds(times, one -> OptionalDouble.of(one.rpo()))));
    }

    /** Returns the end of the first fault-free minute after this fault. */
    private static long deadline(Operation fault, List<Operation> history) {
        long deadline = fault.end() + MAX_RECOVERY_MICROS;
        for (Operation other : Operation.ofType(history, OperationType.FAULT)) {
            if (other.start() < deadline) {
                deadline = Math.max(deadline, other.end() + MAX_RECOVERY_MICROS);
            }
        }
        return deadline;
    }

    private static double maxSeconds(List<RecoveryTimes> times, Function<RecoveryTimes, OptionalDouble> metric) {
        return times.stream()
                .flatMapToDouble(one -> metric.apply(one).stream())
                .max()
                .orElse(0);
    }
}
