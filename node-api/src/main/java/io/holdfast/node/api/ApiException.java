package io.holdfast.node.api;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A failed API request. The kind tells the caller whether it may have taken effect, the message describes the problem, and
 * {@link #next()} suggests what to do.
 */
public final class ApiException extends RuntimeException {
    private static final String FORBIDDEN_CODE = "forbidden";
    private static final String AWAITS_APPROVAL_CODE = "awaits-approval";

    private final String errorCode;
    private final Kind kind;
    private final String next;
    private final @Nullable String epoch;
    private final @Nullable String mode;

    public ApiException(Kind kind, String message, String next) {
        this(kind, message, next, null, null, null);
    }

    /**
     * Creates an error that includes the answering node's state.
     *
     * @param epoch of the answering node, as in {@code 3.dr}
     * @param mode role of the answering node's site: {@code ACTIVE}, {@code STANDBY}, {@code FENCED}
     * @param cause the underlying exception, if any
     */
    public ApiException(
            Kind kind,
            String message,
            String next,
            @Nullable String epoch,
            @Nullable String mode,
            @Nullable Throwable cause) {
        this(new ErrorView(kind.word(), kind, message, next, epoch, mode), cause);
    }

    /** Recreates the exception from an error response. */
    public ApiException(ErrorView view, @Nullable Throwable cause) {
        super(view.message(), cause);
        this.errorCode = view.error();
        this.kind = view.kind();
        this.next = view.next();
        this.epoch = view.epoch();
        this.mode = view.mode();
    }

    public static ApiException usage(String message, String next) {
        return new ApiException(Kind.USAGE, message, next);
    }

    public static ApiException failed(String message, String next) {
        return new ApiException(Kind.FAILED, message, next);
    }

    public static ApiException refused(String message, String next) {
        return new ApiException(Kind.REFUSED, message, next);
    }

    public static ApiException notFound(String message, String next) {
        return new ApiException(Kind.NOT_FOUND, message, next);
    }

    public static ApiException unknown(String message, String next) {
        return new ApiException(Kind.UNKNOWN, message, next);
    }

    public static ApiException unavailable(String message, String next) {
        return new ApiException(Kind.UNAVAILABLE, message, next);
    }

    /** Returns a REFUSED error for missing permissions. */
    public static ApiException forbidden(String message, String next) {
        return new ApiException(new ErrorView(FORBIDDEN_CODE, Kind.REFUSED, message, next, null, null), null);
    }

    /** Returns a REFUSED error for a call that is stored until a second administrator approves it. */
    public static ApiException waiting(String message, String next) {
        return new ApiException(new ErrorView(AWAITS_APPROVAL_CODE, Kind.REFUSED, message, next, null, null), null);
    }

    /** Whether the caller lacks permission. */
    public boolean isForbidden() {
        return FORBIDDEN_CODE.equals(errorCode);
    }

    /** Whether the call awaits approval. */
    public boolean isWaiting() {
        return AWAITS_APPROVAL_CODE.equals(errorCode);
    }

    public int httpStatus() {
        return isForbidden() ? 403 : kind.httpStatus();
    }

    /** The kind of error, which tells whether the request may have taken effect. */
    public enum Kind {
        /** Not executed: the mode or a rule forbids it. Fix the request or the mode. */
        REFUSED,
        /** Not executed: the asked node or agent has seen a higher epoch. */
        STALE_EPOCH,
        /** Not executed: no such client, piece, job or resource. */
        NOT_FOUND,
        /** May have been done. Read back, then retry with the same operation id. */
        UNKNOWN,
        /** Not executed: temporarily unavailable; retry later. */
        UNAVAILABLE,
        /** Not executed: the request itself is malformed. */
        USAGE,
        /** Executed and failed, or an internal error; the message says which. */
        FAILED;

        /** The word in JSON: {@code stale-epoch}. */
        public String word() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }

        public int httpStatus() {
            return switch (this) {
                case REFUSED, STALE_EPOCH -> 409;
                case NOT_FOUND -> 404;
                case USAGE -> 400;
                case UNAVAILABLE -> 503;
                case UNKNOWN -> 504;
                case FAILED -> 500;
            };
        }
    }

    public Kind kind() {
        return kind;
    }

    /** What to do next: a sentence, or empty. */
    public String next() {
        return next;
    }

    /** Epoch of the node that answered, where known. */
    public @Nullable String epoch() {
        return epoch;
    }

    /** Role of the answering node's site, where known. */
    public @Nullable String mode() {
        return mode;
    }

    @Override
    public String getMessage() {
        return String.valueOf(super.getMessage());
    }

    /** Converts this to an error response. */
    public ErrorView view() {
        return new ErrorView(errorCode, kind, getMessage(), next, epoch, mode);
    }
}
