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
    private final RequestBodyLimiter allowance = new RequestBodyLimiter();
    private final List<PageRedirectRule> detours;

    ConsoleAuthFilter(
            SessionResolver sessions, ConsoleContext context, List<PageRedirectRule> detours) {
        super(ConsoleRequest.class);
        this.sessions = sessions;
        this.context = context;
        this.detours = detours;
    }

    @Override
    protected ConsoleRequest begin(HttpRequest<?> request) {
        return new ConsoleRequest(context, request, sessions.find(request));
    }

    @Override
    protected Optional<HttpResponse<?>> admit(ConsoleRequest visit) {
        HttpRequest<?> request = visit.request();
        if (visit.isForApi() && !visit.isOpen()) {
            HttpResponse<?> error =
                    visit.problem(
                            HttpStatus.NOT_FOUND,
                            "Not found",
                            "The API has no call "
                                    + request.getMethodName()
                                    + " "
                                    + request.getPath()
                                    + ".",
                            "The API is described at /api/v1/openapi.yml.");
            return Optional.of(ErrorPageHandler.keep(request, error));
        }
        if (visit.isSignedIn()) {
            visit.welcome(visit.name());
            return allowance.take(visit.name(), request.getContentLength())
                    ? Optional.empty()
                    : Optional.of(
                            visit.problem(
                                    HttpStatus.TOO_MANY_REQUESTS,
                                    "Nothing was done",
                                    "You have sent this node too many large requests.",
                                    "Try again in a minute, or in a shell."));
        }
        return visit.stopStranger();
    }

    @Override
    protected Optional<HttpResponse<?>> redirect(ConsoleRequest visit) {
        return detours.stream()
                .flatMap(redirect -> redirect.instead(visit).stream())
                .findFirst()
                .map(visit::go);
    }

    @Override
    protected void finish(ConsoleRequest visit) {
        if (!visit.reads() && visit.isSignedIn()) {
            context.recent().forget(visit.asker());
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
