package io.holdfast.node.console;

import io.holdfast.node.rest.Allowance;
import io.holdfast.node.rest.Browsers;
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
import io.micronaut.scheduling.TaskExecutors;
import io.micronaut.scheduling.annotation.ExecuteOn;
import jakarta.inject.Singleton;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** What every request passes before a page sees it: whose it is, and whether a page of this console has sent it. */
@ServerFilter(ServerFilter.MATCH_ALL_PATTERN)
final class Entrance {
    private static final String VISIT = "holdfast.visit";

    private final Sessions sessions;
    private final Backstage backstage;
    private final Allowance allowance = new Allowance();
    private final List<Detour> detours;

    Entrance(Sessions sessions, Backstage backstage, List<Detour> detours) {
        this.sessions = sessions;
        this.backstage = backstage;
        this.detours = detours;
    }

    static Optional<Visit> visit(HttpRequest<?> request) {
        return request.getAttribute(VISIT, Visit.class);
    }

    /** Before a byte of the body is kept. */
    @RequestFilter
    @Order(1)
    @ExecuteOn(TaskExecutors.BLOCKING)
    Optional<HttpResponse<?>> admit(HttpRequest<?> request) {
        Optional<Person> person = sessions.find(request);
        Visit visit = new Visit(backstage, request, person);
        request.setAttribute(VISIT, visit);
        if (visit.isForged()) {
            return Optional.of(visit.refuseForged());
        }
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
            return Optional.of(Problems.keep(request, error));
        }
        if (person.isPresent()) {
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

    @RequestFilter
    @Order(2)
    @ExecuteOn(TaskExecutors.BLOCKING)
    Optional<HttpResponse<?>> check(HttpRequest<?> request, @Body byte @Nullable [] body) {
        Visit visit = visit(request).orElseThrow();
        visit.read(body == null ? new byte[0] : body);
        if (visit.isOpen()) {
            return Optional.empty();
        }
        if (visit.reads()) {
            return detours.stream()
                    .flatMap(detour -> detour.instead(visit).stream())
                    .findFirst()
                    .map(visit::go);
        }
        return visit.stopWithoutToken();
    }

    @ResponseFilter
    @Order(0)
    void seal(HttpRequest<?> request, MutableHttpResponse<?> response) {
        visit(request)
                .filter(visit -> !visit.reads() && visit.isSignedIn())
                .ifPresent(visit -> backstage.recent().forget(visit.asker()));
        Exchange.seal(response);
    }

    /** Gives a controller's method its {@link Visit}. */
    @Singleton
    static final class Binder
            implements TypedRequestArgumentBinder<Visit>, PostponedRequestArgumentBinder<Visit> {
        @Override
        public Argument<Visit> argumentType() {
            return Argument.of(Visit.class);
        }

        @Override
        public BindingResult<Visit> bind(
                ArgumentConversionContext<Visit> context, HttpRequest<?> request) {
            return () -> visit(request);
        }
    }

    /** Bounds the connections. */
    @Singleton
    static final class Bounds implements BeanCreatedEventListener<NettyServerCustomizer.Registry> {
        @Override
        public NettyServerCustomizer.Registry onCreated(
                BeanCreatedEvent<NettyServerCustomizer.Registry> event) {
            event.getBean().register(new Browsers());
            return event.getBean();
        }
    }
}
