package io.holdfast.node.state;

import io.holdfast.node.api.ApiException;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.FormatException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The API errors that many of a node's services raise. */
public final class ApiErrors {
    private ApiErrors() {}

    /** Parses a part of a request, and reports malformed text as a USAGE error with this advice. */
    public static <T> T parse(Supplier<T> parser, String next) {
        try {
            return parser.get();
        } catch (FormatException e) {
            throw ApiException.usage(String.valueOf(e.getMessage()), next);
        }
    }

    /** Returns a refusal that names the epoch of the node, and optionally its role. */
    public static ApiException refusedIn(Epoch epoch, @Nullable String role, String message, String next) {
        return new ApiException(ApiException.Kind.REFUSED, message, next, epoch.toString(), role, null);
    }

    /** Whether repeating the request with the same operation id may succeed. */
    public static boolean isRetryable(ApiException e) {
        return switch (e.kind()) {
            case UNKNOWN, UNAVAILABLE -> true;
            case REFUSED, STALE_EPOCH, NOT_FOUND, USAGE, FAILED -> false;
        };
    }
}
