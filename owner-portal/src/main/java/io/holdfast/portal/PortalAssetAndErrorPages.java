package io.holdfast.portal;

import io.holdfast.web.page.AuthFilter;
import io.holdfast.web.page.ErrorPages;
import io.holdfast.web.page.PageController;
import io.holdfast.web.page.PublicRoute;
import io.holdfast.web.page.StaticAssets;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.annotation.Error;
import io.micronaut.http.annotation.Get;

/** Serves what all pages need: stylesheet, scripts, and the error page. */
@PageController
class PortalAssetAndErrorPages {
    @PublicRoute
    @Get("/assets/{+name}")
    HttpResponse<?> serveAsset(String name) {
        return StaticAssets.serve(name);
    }

    @Error(global = true)
    HttpResponse<?> handleException(HttpRequest<?> request, Throwable thrown) {
        return AuthFilter.exchange(request, PortalRequest.class)
                .<HttpResponse<?>>map(exchange -> ErrorPages.forException(exchange, thrown, "the portal"))
                .orElse(HttpResponse.badRequest());
    }

    @Error(global = true, status = HttpStatus.NOT_FOUND)
    HttpResponse<?> handleNotFound(HttpRequest<?> request) {
        return AuthFilter.exchange(request, PortalRequest.class)
                .<HttpResponse<?>>map(ErrorPages::notFound)
                .orElse(HttpResponse.badRequest());
    }
}
