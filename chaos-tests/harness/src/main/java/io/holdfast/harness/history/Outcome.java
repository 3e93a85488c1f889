package io.holdfast.harness.history;

/** How an operation ended. */
public enum Outcome {
    /** The operation took effect. */
    OK,
    /** The operation certainly had no effect. */
    FAILED,
    /** The operation may have taken effect, or may still do so. */
    UNKNOWN
}
