package io.holdfast.portal;

import io.holdfast.web.page.Assets;
import io.holdfast.web.page.AuthFilter;
import io.holdfast.web.page.ErrorPages;
import io.holdfast.web.page.Open;
import io.holdfast.web.page.Pages;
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
