package io.holdfast.node.console;

import io.holdfast.web.http.RequestBodyLimiter;
import io.holdfast.web.page.AuthFilter;
import io.holdfast.web.page.HttpsCertificate;
import io.micronaut.context.annotation.Replaces;
import io.micronaut.core.type.Argument;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.annotation.ServerFilter;
import io.micronaut.http.server.netty.ssl.CertificateProvidedSslBuilder;
import io.micronaut.http.ssl.ServerSslConfiguration;
import jakarta.inject.Singleton;
import java.util.List;
import java.util.Optional;

/** The console's authentication filter. */
@ServerFilter(ServerFilter.MATCH_ALL_PATTERN)
final class ConsoleAuthFilter extends AuthFilter<ConsoleRequest> {

    private final SessionResolver sessions;
    private final ConsoleContext context;
    private final RequestBodyLimiter bodyLimiter = new RequestBodyLimiter();
    private final List<PageRedirectRule> redirectRules;

    ConsoleAuthFilter(SessionResolver sessions, ConsoleContext context, List<PageRedirectRule> redirectRules) {
        super(ConsoleRequest.class, context.clock());
        this.sessions = sessions;
        this.context = context;
        this.redirectRules = redirectRules;
    }

    @Override
    protected ConsoleRequest createExchange(HttpRequest<?> httpRequest) {
        return new ConsoleRequest(context, httpRequest, sessions.find(httpRequest));
    }

    @Override
    protected Optional<HttpResponse<?>> admit(ConsoleRequest request) {
        HttpRequest<?> httpRequest = request.httpRequest();
        if (request.isForApi() && !request.isPublicRoute()) {
            HttpResponse<?> error = request.errorPage(
                    HttpStatus.NOT_FOUND,
                    "Not found",
                    "The API has no call %s %s.".formatted(httpRequest.getMethodName(), httpRequest.getPath()),
                    "The API is described at /api/v1/openapi.yml.");
            return Optional.of(ErrorPageHandler.preserveResponse(httpRequest, error));
        }
        if (request.isSignedIn()) {
            request.markAuthenticated(request.userName());
            return bodyLimiter.tryAcquire(request.userName(), httpRequest.getContentLength())
                    ? Optional.empty()
                    : Optional.of(request.errorPage(
                            HttpStatus.TOO_MANY_REQUESTS,
                            "Nothing was done",
                            "You have sent this node too many large requests.",
                            "Try again in a minute, or in a shell."));
        }
        return request.checkAnonymousAccess();
    }

    @Override
    protected Optional<HttpResponse<?>> redirect(ConsoleRequest request) {
        return redirectRules.stream()
                .flatMap(redirect -> redirect.redirectPath(request).stream())
                .findFirst()
                .map(request::redirect);
    }

    @Override
    protected void finish(ConsoleRequest request) {
        if (!request.isReadOnly() && request.isSignedIn()) {
            context.answerCache().invalidate(request.userCacheKey());
        }
    }

    /** Gives a controller's method its {@link ConsoleRequest}. */
    @Singleton
    static final class Binder implements ExchangeBinder<ConsoleRequest> {
        @Override
        public Argument<ConsoleRequest> argumentType() {
            return Argument.of(ConsoleRequest.class);
        }
    }

    /** Installs the connection limits. */
    @Singleton
    static final class Bounds extends LimitsInstaller {}

    /** Configures TLS with the console's HTTPS certificate. */
    @Singleton
    @Replaces(CertificateProvidedSslBuilder.class)
    static final class Tls extends HttpsCertificate.SslBuilder {
        Tls(ServerSslConfiguration configuration, HttpsCertificate certificate) {
            super(configuration, certificate);
        }
    }
}
