package io.holdfast.node.jobs;

import io.holdfast.agent.proto.v1.Outcome;

/** Reads and amends the outcome that an agent has reported. Pure. */
final class AgentOutcomes {
    private AgentOutcomes() {}

    static boolean isComplete(Outcome outcome) {
        return outcome.getState() == Outcome.State.COMPLETED
                || outcome.getState() == Outcome.State.COMPLETED_WITH_WARNINGS;
    }

    static Outcome withWarning(Outcome outcome, int warnings, String message) {
        return withNote(outcome, message).toBuilder()
                .setState(Outcome.State.COMPLETED_WITH_WARNINGS)
                .setWarnings(outcome.getWarnings() + warnings)
                .build();
    }

    /** Puts a message before the outcome's own. */
    static Outcome withNote(Outcome outcome, String message) {
        return outcome.toBuilder()
                .setMessage(outcome.getMessage().isEmpty() ? message : message + ". " + outcome.getMessage())
                .build();
    }
}
