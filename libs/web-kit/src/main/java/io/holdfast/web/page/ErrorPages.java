package io.holdfast.web.page;

import com.google.common.base.Throwables;
import io.holdfast.node.api.ApiException;
import io.holdfast.standard.FormatException;
import io.micronaut.core.convert.exceptions.ConversionErrorException;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.exceptions.HttpException;
import io.micronaut.http.exceptions.HttpStatusException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Turns an exception or an unknown address into an error page. */
public final class ErrorPages {
    private static final Logger LOG = LoggerFactory.getLogger(ErrorPages.class);

    private ErrorPages() {}

    /**
     * The content of an error page.
     *
     * @param framed whether the menu and the site status can be shown around it
     */
    public record Shown(String title, String what, String next, boolean framed) {}

    /** Returns the page title, which distinguishes a request that had no effect from one whose outcome is unknown. */
    public static String title(ApiException e) {
        if (e.isWaiting()) {
            return "That waits for a second person";
        }
        return switch (e.kind()) {
            case NOT_FOUND -> "Not found";
            case UNKNOWN -> "The outcome is unknown";
            case UNAVAILABLE -> "Temporarily unavailable";
            case FAILED -> "The request failed";
            default -> "Refused: nothing was done";
        };
    }

    /**
     * Renders the error page for an exception.
     *
     * @param server the server whose log has the details of a bug, such as {@code node l1}
     */
    public static HttpResponse<?> forException(WebExchange request, Throwable thrown, String server) {
        for (Throwable cause : Throwables.getCausalChain(thrown)) {
            if (cause instanceof ApiException e) {
                return request.errorPage(
                        HttpStatus.valueOf(e.httpStatus()), title(e), String.valueOf(e.getMessage()), e.next());
            }
            if (cause instanceof FormatException || cause instanceof HttpException) {
                return request.errorPage(
                        cause instanceof HttpStatusException e ? e.getStatus() : HttpStatus.BAD_REQUEST,
                        "Invalid request",
                        String.valueOf(cause.getMessage()),
                        "Go back and correct it.");
            }
            if (cause instanceof ConversionErrorException) {
                return notFound(request);
            }
        }
        // Debug level for anonymous requests, so that they cannot flood the log.
        (request.isSignedIn() ? LOG.atError() : LOG.atDebug())
                .setCause(thrown)
                .log("Page {} has failed", request.httpRequest().getUri().getRawPath());
        return request.errorPage(
                HttpStatus.INTERNAL_SERVER_ERROR,
                "This page has failed",
                "This is a bug in Holdfast. What you asked for may have been done.",
                "The log of " + server + " has the details.");
    }

    public static HttpResponse<?> notFound(WebExchange request) {
        return request.errorPage(
                HttpStatus.NOT_FOUND,
                "Not found",
                "There is no page at " + request.httpRequest().getPath() + ".",
                "It may have been removed, or have expired.");
    }
}
