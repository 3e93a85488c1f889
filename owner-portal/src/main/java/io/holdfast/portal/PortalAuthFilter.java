package io.holdfast.portal;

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
import java.time.InstantSource;
import java.util.Optional;

/** The portal's authentication filter. */
@ServerFilter(ServerFilter.MATCH_ALL_PATTERN)
final class PortalAuthFilter extends AuthFilter<PortalRequest> {

    /** Enough for a form with a full page of long file names. */
    private static final int MAX_FORM_BYTES = 128 << 10;

    private final ApiNodeSelector nodeSelector;
    private final InstantSource clock;

    PortalAuthFilter(ApiNodeSelector nodeSelector, InstantSource clock) {
        super(PortalRequest.class, clock);
        this.nodeSelector = nodeSelector;
        this.clock = clock;
    }

    @Override
    protected PortalRequest createExchange(HttpRequest<?> httpRequest) {
        return new PortalRequest(httpRequest, nodeSelector, clock.instant());
    }

    @Override
    protected Optional<HttpResponse<?>> admit(PortalRequest request) {
        HttpRequest<?> httpRequest = request.httpRequest();
        if (!httpRequest.getPath().startsWith("/assets/")) {
            request.authenticate();
        }
        if (!request.isSignedIn()) {
            return request.checkAnonymousAccess();
        }
        request.markAuthenticated(request.user().name());
        return httpRequest.getContentLength() > MAX_FORM_BYTES
                ? Optional.of(request.errorPage(
                        HttpStatus.REQUEST_ENTITY_TOO_LARGE,
                        "Nothing was done",
                        "This form is too large.",
                        "Choose fewer things at once."))
                : Optional.empty();
    }

    /** Gives a controller's method its {@link PortalRequest}. */
    @Singleton
    static final class Binder implements ExchangeBinder<PortalRequest> {
        @Override
        public Argument<PortalRequest> argumentType() {
            return Argument.of(PortalRequest.class);
        }
    }

    /** Installs the same connection limits as the console has. */
    @Singleton
    static final class Bounds extends LimitsInstaller {}

    /** Configures TLS with the portal's HTTPS certificate. */
    @Singleton
    @Replaces(CertificateProvidedSslBuilder.class)
    static final class Tls extends HttpsCertificate.SslBuilder {
        Tls(ServerSslConfiguration configuration, HttpsCertificate certificate) {
            super(configuration, certificate);
        }
    }
}
