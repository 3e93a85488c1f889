package io.holdfast.harness.history;

/** An operation did not end as OK. */
public final class OperationFailed extends Exception {
    private final Outcome outcome;

    private OperationFailed(Outcome outcome, String message) {
        super(message);
        this.outcome = outcome;
    }

    /** Returns the failure of an operation that certainly had no effect. */
    public static OperationFailed definite(String message) {
        return new OperationFailed(Outcome.FAILED, message);
    }

    /** Returns the failure of an operation that may have taken effect. */
    public static OperationFailed indeterminate(String message) {
        return new OperationFailed(Outcome.UNKNOWN, message);
    }

    Outcome outcome() {
        return outcome;
    }
}
