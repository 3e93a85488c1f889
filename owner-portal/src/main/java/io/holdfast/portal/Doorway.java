package io.holdfast.portal;

import io.holdfast.web.page.AuthFilter;
import io.holdfast.web.page.ConsoleCertificate;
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
final class Doorway extends AuthFilter<Stay> {

    /** Of a form with a page of long names of files. */
    private static final int MOST_BYTES = 128 << 10;

    private final Cluster cluster;
    private final InstantSource clock;

    Doorway(Cluster cluster, InstantSource clock) {
        super(Stay.class);
        this.cluster = cluster;
        this.clock = clock;
    }

    @Override
    protected Stay begin(HttpRequest<?> request) {
        return new Stay(request, cluster, clock.instant());
    }

    @Override
    protected Optional<HttpResponse<?>> admit(Stay stay) {
        HttpRequest<?> request = stay.request();
        if (!request.getPath().startsWith("/assets/")) {
            stay.identify();
        }
        if (!stay.isSignedIn()) {
            return stay.stopStranger();
        }
        stay.welcome(stay.self().name());
        return request.getContentLength() > MOST_BYTES
                ? Optional.of(
                        stay.problem(
                                HttpStatus.REQUEST_ENTITY_TOO_LARGE,
                                "Nothing was done",
                                "This form is too large.",
                                "Choose fewer things at once."))
                : Optional.empty();
    }

    /** Gives a controller's method its {@link Stay}. */
    @Singleton
    static final class Binder implements ExchangeBinder<Stay> {
        @Override
        public Argument<Stay> argumentType() {
            return Argument.of(Stay.class);
        }
    }

    /** Bounds the connections, as at the console. */
    @Singleton
    static final class Bounds extends LimitsInstaller {}

    /** Shows browsers the certificate, as at the console. */
    @Singleton
    @Replaces(CertificateProvidedSslBuilder.class)
    static final class Tls extends ConsoleCertificate.Shown {
        Tls(ServerSslConfiguration configuration, ConsoleCertificate certificate) {
            super(configuration, certificate);
        }
    }
}
