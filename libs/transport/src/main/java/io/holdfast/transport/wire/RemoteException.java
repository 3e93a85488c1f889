package io.holdfast.transport.wire;

import io.holdfast.agent.proto.v1.ErrorDetail;
import io.holdfast.standard.Epoch;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A failed remote call. The subtypes distinguish what the caller can do about it. */
public abstract sealed class RemoteException extends IOException {
    private RemoteException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }

    /** The request was rejected and had no effect. Fix the request, the mode or the certificate; see {@link #code()}. */
    public static final class Refused extends RemoteException {
        private final ErrorDetail.Code code;
        private final String next;
        private final @Nullable Epoch maxEpoch;

        public Refused(
                ErrorDetail.Code code,
                String message,
                String next,
                @Nullable Epoch maxEpoch,
                @Nullable Throwable cause) {
            super(next.isEmpty() ? message : message + ". " + next, cause);
            this.code = code;
            this.next = next;
            this.maxEpoch = maxEpoch;
        }

        /** Returns the machine-readable reason. */
        public ErrorDetail.Code code() {
            return code;
        }

        /** Returns what the user should do next; may be empty. */
        public String advice() {
            return next;
        }

        /** With {@code STALE_EPOCH}: the highest epoch that the server has accepted. */
        public Optional<Epoch> maxEpoch() {
            return Optional.ofNullable(maxEpoch);
        }

        /** True when the server has accepted a higher epoch. */
        public boolean isStaleEpoch() {
            return code == ErrorDetail.Code.STALE_EPOCH;
        }
    }

    /** The request had no effect, but may succeed later. Retry for a limited time. */
    public static final class Unavailable extends RemoteException {
        private final boolean fromServer;

        public Unavailable(String message, @Nullable Throwable cause) {
            this(message, cause, true);
        }

        private Unavailable(String message, @Nullable Throwable cause, boolean fromServer) {
            super(message, cause);
            this.fromServer = fromServer;
        }

        /** Returns the failure for a request that never reached the server, with the transport's reason. */
        static Unavailable notSent(String reason, @Nullable Throwable cause) {
            return new Unavailable("Cannot connect: " + reason, cause, false);
        }

        /** Whether the server itself reported this, rather than being unreachable. */
        public boolean fromServer() {
            return fromServer;
        }
    }

    /** The request may or may not have taken effect. Read the state back, or retry with the same operation id. */
    public static final class Unknown extends RemoteException {
        private final @Nullable String said;

        public Unknown(String message, @Nullable Throwable cause) {
            this(message, cause, null);
        }

        Unknown(String message, @Nullable Throwable cause, @Nullable String said) {
            super(message, cause);
            this.said = said;
        }

        /** Returns the server's error message; empty if its response was lost. */
        public Optional<String> serverMessage() {
            return Optional.ofNullable(said);
        }
    }
}
