package io.holdfast.portal;

import io.holdfast.node.console.Assets;
import io.holdfast.node.console.AuthFilter;
import io.holdfast.node.console.ErrorPages;
import io.holdfast.node.console.Open;
import io.holdfast.node.console.Pages;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.annotation.Error;
import io.micronaut.http.annotation.Get;

/** What all pages need: stylesheet and scripts, and a page for what they throw. */
@Pages
class FramePages {
    @Open
    @Get("/assets/{+name}")
    HttpResponse<?> asset(String name) {
        return Assets.answer(name);
    }

    @Error(global = true)
    HttpResponse<?> thrown(HttpRequest<?> request, Throwable thrown) {
        return AuthFilter.exchange(request, Stay.class)
                .<HttpResponse<?>>map(stay -> ErrorPages.answer(stay, thrown, "the portal"))
                .orElse(HttpResponse.badRequest());
    }

    @Error(global = true, status = HttpStatus.NOT_FOUND)
    HttpResponse<?> missing(HttpRequest<?> request) {
        return AuthFilter.exchange(request, Stay.class)
                .<HttpResponse<?>>map(ErrorPages::notFound)
                .orElse(HttpResponse.badRequest());
    }
}
