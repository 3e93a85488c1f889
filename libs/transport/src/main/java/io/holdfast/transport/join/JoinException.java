package io.holdfast.transport.join;

import java.io.IOException;

/** A join has failed. The message says why, and what to do next. */
public final class JoinException extends IOException {
    /** The exit code when no leader was reached. The token is still valid. */
    public static final int FAILED = 1;

    /** The cluster has refused the token. */
    static final int REFUSED = 3;

    /** The exit code when the response was lost. The same machine may retry. */
    static final int UNKNOWN = 4;

    private static final long serialVersionUID = 1;
    private final int exitCode;

    JoinException(int exitCode, String message) {
        super(message);
        this.exitCode = exitCode;
    }

    /** Returns the command's exit code: 1 failed, 3 refused, 4 outcome unknown. */
    public int exitCode() {
        return exitCode;
    }
}
