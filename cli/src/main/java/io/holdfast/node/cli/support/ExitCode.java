package io.holdfast.node.cli.support;

/** The exit codes of {@code holdfast}. */
public final class ExitCode {
    /** The command succeeded. */
    public static final int DONE = 0;

    /** The command failed; its message says why. */
    public static final int FAILED = 1;

    /** The command line, a file it names, or the request is malformed. Nothing was done. */
    public static final int USAGE = 2;

    /** Refused by mode, epoch or ack policy: certainly not done. */
    public static final int REFUSED = 3;

    /** The outcome is unknown, so check before retrying. Also used for a backup that is complete but not green yet. */
    public static final int UNKNOWN = 4;

    /** The command succeeded, but the cluster needs attention ({@code status}), or differs from a file ({@code apply --exit-code}). */
    public static final int NEEDS_ATTENTION = 5;

    /** The command finished but skipped some items, which the output or the job's log lists. */
    public static final int INCOMPLETE = 6;

    private ExitCode() {}
}
