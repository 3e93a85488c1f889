package io.holdfast.node.console.accounts;

import io.holdfast.node.api.AccountView;
import io.holdfast.node.api.ApiException;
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
    private static final String API_ROUTE = ConsoleAuthenticator.API_PREFIX + "{+path}";

    private final LargeResponseLimiter responseLimiter = new LargeResponseLimiter(Duration.ofSeconds(30));

    @PublicRoute
    @Get(API_ROUTE)
    HttpResponse<?> get(ConsoleRequest request, String path) {
        try (var _ = responseLimiter.acquire(request.isSignedIn() ? request.userName() : "")) {
            return relay(request);
        } catch (ApiException e) {
            return errorResponse(e).status(e.kind().httpStatus());
        }
    }

    @PublicRoute
    @Post(API_ROUTE)
    HttpResponse<?> post(ConsoleRequest request, String path) {
        return relay(request);
    }

    @PublicRoute
    @io.micronaut.http.annotation.Put(API_ROUTE)
    HttpResponse<?> put(ConsoleRequest request, String path) {
        return relay(request);
    }

    @PublicRoute
    @Delete(API_ROUTE)
    HttpResponse<?> delete(ConsoleRequest request, String path) {
        return relay(request);
    }

    private static HttpResponse<?> relay(ConsoleRequest request) {
        if (!request.isSignedIn() || ConsoleAuthenticator.session(request).signInMethod() != AccountView.Way.TOKEN) {
            return errorResponse(ApiException.forbidden(
                            "Refused: the header 'Authorization: Bearer TOKEN' is missing, or its token is expired, revoked or invalid.",
                            "See: holdfast token list"))
                    .status(HttpStatus.UNAUTHORIZED)
                    .header("WWW-Authenticate", "Bearer");
        }
        try {
            RestClient node = ConsoleAuthenticator.session(request)
                    .restClient(request.nodeInfo().restEndpoint());
            var answer = request.origin()
                    .during(() ->
                            node.relay(request.httpRequest().getMethodName(), request.pathAndQuery(), request.body()));
            HttpResponse<?> relayed = HttpResponse.ok(answer.body().getBytes(StandardCharsets.UTF_8))
                    .status(answer.statusCode())
                    .contentType(answer.headers().firstValue("Content-Type").orElse(MediaType.APPLICATION_JSON));
            return ErrorPageHandler.preserveResponse(request.httpRequest(), relayed);
        } catch (ApiException e) {
            return errorResponse(e).status(e.kind().httpStatus());
        }
    }

    private static MutableHttpResponse<?> errorResponse(ApiException e) {
        return HttpResponse.ok(ApiJson.print(e.view()).getBytes(StandardCharsets.UTF_8))
                .contentType(MediaType.APPLICATION_JSON);
    }
}
