package io.holdfast.transport.join;

import java.io.IOException;

/** A join has failed. The message says why, and what to do next. */
public final class JoinException extends IOException {
    /** Nobody was reached who could decide; the token is as good as before. */
    public static final int FAILED = 1;

    /** The cluster has refused the token. */
    static final int REFUSED = 3;

    /** The answer got lost; the same machine may ask again. */
    static final int UNKNOWN = 4;

    private static final long serialVersionUID = 1;
    private final int exitCode;

    JoinException(int exitCode, String message) {
        super(message);
        this.exitCode = exitCode;
    }

    /** As of every command: 1 failed, 3 refused, 4 outcome unknown. */
    public int exitCode() {
        return exitCode;
    }
}
