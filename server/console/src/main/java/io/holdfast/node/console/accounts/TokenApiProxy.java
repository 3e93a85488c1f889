package io.holdfast.node.console.accounts;

import io.holdfast.node.api.AccountView;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Origin;
import io.holdfast.node.client.ApiJson;
import io.holdfast.node.client.RestClient;
import io.holdfast.node.console.ConsoleRequest;
import io.holdfast.node.console.ErrorPageHandler;
import io.holdfast.web.http.LargeResponseLimiter;
import io.holdfast.web.page.PageController;
import io.holdfast.web.page.PublicRoute;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.MediaType;
import io.micronaut.http.MutableHttpResponse;
import io.micronaut.http.annotation.Delete;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Post;
import java.nio.charset.StandardCharsets;
import java.time.Duration;

/** Proxies token requests to this node's REST API with the token's certificate and signature, so the same authorization applies. */
@PageController
class TokenApiProxy {
    private static final String ALL = ConsoleAuthenticator.API + "{+path}";

    private final LargeResponseLimiter turns = new LargeResponseLimiter(Duration.ofSeconds(30));

    @PublicRoute
    @Get(ALL)
    HttpResponse<?> get(ConsoleRequest visit, String path) {
        try (var _ = turns.take(visit.isSignedIn() ? visit.name() : "")) {
            return relay(visit);
        } catch (ApiException e) {
            return error(e).status(e.kind().httpStatus());
        }
    }

    @PublicRoute
    @Post(ALL)
    HttpResponse<?> post(ConsoleRequest visit, String path) {
        return relay(visit);
    }

    @PublicRoute
    @io.micronaut.http.annotation.Put(ALL)
    HttpResponse<?> put(ConsoleRequest visit, String path) {
        return relay(visit);
    }

    @PublicRoute
    @Delete(ALL)
    HttpResponse<?> delete(ConsoleRequest visit, String path) {
        return relay(visit);
    }

    private static HttpResponse<?> relay(ConsoleRequest visit) {
        if (!visit.isSignedIn()
                || ConsoleAuthenticator.session(visit).way() != AccountView.Way.TOKEN) {
            return error(
                            ApiException.forbidden(
                                    "Refused: the header 'Authorization: Bearer TOKEN' is missing, or its token is expired, revoked or invalid.",
                                    "See: holdfast token list"))
                    .status(HttpStatus.UNAUTHORIZED)
                    .header("WWW-Authenticate", "Bearer");
        }
        try {
            RestClient node = ConsoleAuthenticator.session(visit).client(visit.place().rest());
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
            return ErrorPageHandler.keep(visit.request(), relayed);
        } catch (ApiException e) {
            return error(e).status(e.kind().httpStatus());
        }
    }

    private static MutableHttpResponse<?> error(ApiException e) {
        return HttpResponse.ok(ApiJson.print(e.view()).getBytes(StandardCharsets.UTF_8))
                .contentType(MediaType.APPLICATION_JSON);
    }
}
