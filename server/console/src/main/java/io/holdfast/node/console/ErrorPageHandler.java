package io.holdfast.node.console;

import io.holdfast.web.page.AuthFilter;
import io.holdfast.web.page.ErrorPages;
import io.holdfast.web.page.PageController;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.annotation.Error;

/** Renders the error page for an exception from another page. */
@PageController
public class ErrorPageHandler {
    private static final String RESPONSE_ATTRIBUTE = "holdfast.answer";

    @Error(global = true)
    HttpResponse<?> handleException(HttpRequest<?> request, Throwable thrown) {
        return AuthFilter.exchange(request, ConsoleRequest.class)
                .<HttpResponse<?>>map(exchange -> ErrorPages.forException(
                        exchange, thrown, "node " + exchange.nodeInfo().node()))
                .orElse(HttpResponse.badRequest());
    }

    /** Marks a response to be sent unchanged. Micronaut would otherwise replace a 404 with the generic not-found page. */
    public static HttpResponse<?> preserveResponse(HttpRequest<?> request, HttpResponse<?> response) {
        request.setAttribute(RESPONSE_ATTRIBUTE, response);
        return response;
    }

    @Error(global = true, status = HttpStatus.NOT_FOUND)
    HttpResponse<?> handleNotFound(HttpRequest<?> request) {
        if (request.getAttribute(RESPONSE_ATTRIBUTE).orElse(null) instanceof HttpResponse<?> kept) {
            return kept;
        }
        return AuthFilter.exchange(request, ConsoleRequest.class)
                .<HttpResponse<?>>map(ErrorPages::notFound)
                .orElse(HttpResponse.badRequest());
    }
}
