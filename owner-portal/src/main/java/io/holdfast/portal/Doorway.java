package io.holdfast.portal;

import io.holdfast.node.console.ConsoleCertificate;
import io.holdfast.node.console.Exchange;
import io.holdfast.node.rest.Browsers;
import io.micronaut.context.annotation.Replaces;
import io.micronaut.context.event.BeanCreatedEvent;
import io.micronaut.context.event.BeanCreatedEventListener;
import io.micronaut.core.annotation.Order;
import io.micronaut.core.convert.ArgumentConversionContext;
import io.micronaut.core.type.Argument;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.MutableHttpResponse;
import io.micronaut.http.annotation.Body;
import io.micronaut.http.annotation.RequestFilter;
import io.micronaut.http.annotation.ResponseFilter;
import io.micronaut.http.annotation.ServerFilter;
import io.micronaut.http.bind.binders.PostponedRequestArgumentBinder;
import io.micronaut.http.bind.binders.TypedRequestArgumentBinder;
import io.micronaut.http.server.netty.NettyServerCustomizer;
import io.micronaut.http.server.netty.ssl.CertificateProvidedSslBuilder;
import io.micronaut.http.ssl.ServerSslConfiguration;
import io.micronaut.scheduling.TaskExecutors;
import io.micronaut.scheduling.annotation.ExecuteOn;
import jakarta.inject.Singleton;
import java.time.InstantSource;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** What every request passes before a page sees it: whose it is, and whether a page of this portal has sent it. */
@ServerFilter(ServerFilter.MATCH_ALL_PATTERN)
final class Doorway {
    private static final String STAY = "holdfast.stay";

    /** Of a form with a page of long names of files. */
    private static final int MOST_BYTES = 128 << 10;

    private final Cluster cluster;
    private final InstantSource clock;

    Doorway(Cluster cluster, InstantSource clock) {
        this.cluster = cluster;
        this.clock = clock;
    }

    static Optional<Stay> stay(HttpRequest<?> request) {
        return request.getAttribute(STAY, Stay.class);
    }

    /** Before a byte of the body is kept. */
    @RequestFilter
    @Order(1)
    @ExecuteOn(TaskExecutors.BLOCKING)
    Optional<HttpResponse<?>> admit(HttpRequest<?> request) {
        Stay stay = new Stay(request, cluster, clock.instant());
        request.setAttribute(STAY, stay);
        if (stay.isForged()) {
            return Optional.of(stay.refuseForged());
        }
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

    @RequestFilter
    @Order(2)
    @ExecuteOn(TaskExecutors.BLOCKING)
    Optional<HttpResponse<?>> check(HttpRequest<?> request, @Body byte @Nullable [] body) {
        Stay stay = stay(request).orElseThrow();
        stay.read(body == null ? new byte[0] : body);
        return stay.isOpen() || stay.reads() ? Optional.empty() : stay.stopWithoutToken();
    }

    @ResponseFilter
    @Order(0)
    void seal(MutableHttpResponse<?> response) {
        Exchange.seal(response);
    }

    /** Gives a controller's method its {@link Stay}. */
    @Singleton
    static final class Binder
            implements TypedRequestArgumentBinder<Stay>, PostponedRequestArgumentBinder<Stay> {
        @Override
        public Argument<Stay> argumentType() {
            return Argument.of(Stay.class);
        }

        @Override
        public BindingResult<Stay> bind(
                ArgumentConversionContext<Stay> context, HttpRequest<?> request) {
            return () -> stay(request);
        }
    }

    /** Bounds the connections, as at the console. */
    @Singleton
    static final class Bounds implements BeanCreatedEventListener<NettyServerCustomizer.Registry> {
        @Override
        public NettyServerCustomizer.Registry onCreated(
                BeanCreatedEvent<NettyServerCustomizer.Registry> event) {
            event.getBean().register(new Browsers());
            return event.getBean();
        }
    }

    /** Shows browsers the certificate, as at the console. */
    @Singleton
    @Replaces(CertificateProvidedSslBuilder.class)
    static final class Tls extends ConsoleCertificate.Shown {
        Tls(ServerSslConfiguration configuration, ConsoleCertificate certificate) {
            super(configuration, certificate);
        }
    }
}
