package io.holdfast.harness.history;

/** How an operation ended. */
public enum Outcome {
    /** It took effect. */
    OK,
    /** It certainly had no effect. */
    FAILED,
    /** It may have taken effect, or may still do so. */
    UNKNOWN
}
