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
    private static final String KEPT = "holdfast.answer";

    @Error(global = true)
    HttpResponse<?> thrown(HttpRequest<?> request, Throwable thrown) {
        return AuthFilter.exchange(request, ConsoleRequest.class)
                .<HttpResponse<?>>map(
                        visit -> ErrorPages.answer(visit, thrown, "node " + visit.place().node()))
                .orElse(HttpResponse.badRequest());
    }

    /** Marks a response to be sent unchanged. Micronaut would otherwise replace a 404 with the generic not-found page. */
    public static HttpResponse<?> keep(HttpRequest<?> request, HttpResponse<?> answer) {
        request.setAttribute(KEPT, answer);
        return answer;
    }

    @Error(global = true, status = HttpStatus.NOT_FOUND)
    HttpResponse<?> missing(HttpRequest<?> request) {
        if (request.getAttribute(KEPT).orElse(null) instanceof HttpResponse<?> kept) {
            return kept;
        }
        return AuthFilter.exchange(request, ConsoleRequest.class)
                .<HttpResponse<?>>map(ErrorPages::notFound)
                .orElse(HttpResponse.badRequest());
    }
}
