package io.holdfast.harness.checker;

import java.util.ArrayList;
import java.util.List;

/**
 * One checker's result.
 *
 * @param summary how much was checked
 * @param problems why it is not valid, each naming its operations
 */
public record CheckResult(String name, Verdict verdict, String summary, List<String> problems) {
    public CheckResult {
        problems = List.copyOf(problems);
    }

    /** Collects what a checker finds. */
    static final class Findings {
        private final List<String> violations = new ArrayList<>();
        private final List<String> doubts = new ArrayList<>();

        void addViolation(String message) {
            violations.add(message);
        }

        void addDoubt(String message) {
            doubts.add(message);
        }

        /** A guarantee that was never exercised is unknown, not valid. */
        void requireEvidence(List<?> evidence, String description) {
            if (evidence.isEmpty()) {
                addDoubt("The history has no " + description + ".");
            }
        }

        CheckResult toResult(String name, String summary) {
            if (!violations.isEmpty()) {
                return new CheckResult(name, Verdict.INVALID, summary, violations);
            }
            return new CheckResult(name, doubts.isEmpty() ? Verdict.VALID : Verdict.UNKNOWN, summary, doubts);
        }
    }
}
