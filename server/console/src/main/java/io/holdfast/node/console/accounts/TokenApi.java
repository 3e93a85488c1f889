package io.holdfast.node.console.accounts;

import io.holdfast.node.api.AccountView;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Origin;
import io.holdfast.node.client.ApiJson;
import io.holdfast.node.client.RestClient;
import io.holdfast.node.console.Problems;
import io.holdfast.node.console.Visit;
import io.holdfast.web.http.Turns;
import io.holdfast.web.page.Open;
import io.holdfast.web.page.Pages;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.MediaType;
import io.micronaut.http.MutableHttpResponse;
import io.micronaut.http.annotation.Delete;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Post;
import java.nio.charset.StandardCharsets;
import java.time.Duration;

/** The REST API for scripts with a token. Each request goes on to this node's own REST API, with the token's certificate and signature: there is no second gate. */
@Pages
class TokenApi {
    private static final String ALL = Visitors.API + "{+path}";

    private final Turns turns = new Turns(Duration.ofSeconds(30));

    @Open
    @Get(ALL)
    HttpResponse<?> get(Visit visit, String path) {
        try (var _ = turns.take(visit.isSignedIn() ? visit.name() : "")) {
            return relay(visit);
        } catch (ApiException e) {
            return error(e).status(e.kind().httpStatus());
        }
    }

    @Open
    @Post(ALL)
    HttpResponse<?> post(Visit visit, String path) {
        return relay(visit);
    }

    @Open
    @io.micronaut.http.annotation.Put(ALL)
    HttpResponse<?> put(Visit visit, String path) {
        return relay(visit);
    }

    @Open
    @Delete(ALL)
    HttpResponse<?> delete(Visit visit, String path) {
        return relay(visit);
    }

    private static HttpResponse<?> relay(Visit visit) {
        if (!visit.isSignedIn() || Visitors.session(visit).way() != AccountView.Way.TOKEN) {
            return error(
                            ApiException.forbidden(
                                    "Refused: the header 'Authorization: Bearer TOKEN' is missing, or its token has ended, was revoked, or never was one.",
                                    "See: holdfast token list"))
                    .status(HttpStatus.UNAUTHORIZED)
                    .header("WWW-Authenticate", "Bearer");
        }
        try {
            RestClient node = Visitors.session(visit).client(visit.place().rest());
            var answer =
                    Origin.of(visit.request().getRemoteAddress())
                            .during(() ->
                                    node.relay(
                                            visit.request().getMethodName(),
                                            visit.address(),
                                            visit.body()));
            HttpResponse<?> relayed =
                    HttpResponse.ok(answer.body().getBytes(StandardCharsets.UTF_8))
                            .status(answer.statusCode())
                            .contentType(
                                    answer.headers()
                                            .firstValue("Content-Type")
                                            .orElse(MediaType.APPLICATION_JSON));
            return Problems.keep(visit.request(), relayed);
        } catch (ApiException e) {
            return error(e).status(e.kind().httpStatus());
        }
    }

    private static MutableHttpResponse<?> error(ApiException e) {
        return HttpResponse.ok(ApiJson.print(e.view()).getBytes(StandardCharsets.UTF_8))
                .contentType(MediaType.APPLICATION_JSON);
    }
}
