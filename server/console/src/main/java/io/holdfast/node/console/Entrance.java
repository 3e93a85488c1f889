package io.holdfast.node.console;

import io.holdfast.web.http.Allowance;
import io.holdfast.web.page.AuthFilter;
import io.micronaut.core.type.Argument;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.annotation.ServerFilter;
import jakarta.inject.Singleton;
import java.util.List;
import java.util.Optional;

/** The console's authentication filter. */
@ServerFilter(ServerFilter.MATCH_ALL_PATTERN)
final class Entrance extends AuthFilter<Visit> {

    private final Sessions sessions;
    private final Backstage backstage;
    private final Allowance allowance = new Allowance();
    private final List<Detour> detours;

    Entrance(Sessions sessions, Backstage backstage, List<Detour> detours) {
        super(Visit.class);
        this.sessions = sessions;
        this.backstage = backstage;
        this.detours = detours;
    }

    @Override
    protected Visit begin(HttpRequest<?> request) {
        return new Visit(backstage, request, sessions.find(request));
    }

    @Override
    protected Optional<HttpResponse<?>> admit(Visit visit) {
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
            return Optional.of(Problems.keep(request, error));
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
    protected Optional<HttpResponse<?>> redirect(Visit visit) {
        return detours.stream()
                .flatMap(detour -> detour.instead(visit).stream())
                .findFirst()
                .map(visit::go);
    }

    @Override
    protected void finish(Visit visit) {
        if (!visit.reads() && visit.isSignedIn()) {
            backstage.recent().forget(visit.asker());
        }
    }

    /** Gives a controller's method its {@link Visit}. */
    @Singleton
    static final class Binder implements ExchangeBinder<Visit> {
        @Override
        public Argument<Visit> argumentType() {
            return Argument.of(Visit.class);
        }
    }

    /** Bounds the connections. */
    @Singleton
    static final class Bounds extends LimitsInstaller {}
}
