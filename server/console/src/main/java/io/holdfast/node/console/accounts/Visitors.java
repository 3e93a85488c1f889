package io.holdfast.node.console.accounts;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Audit;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.Origin;
import io.holdfast.node.client.RestClient;
import io.holdfast.node.console.Person;
import io.holdfast.node.console.Sessions;
import io.holdfast.node.console.Visit;
import io.holdfast.node.signin.OpenSessions;
import io.holdfast.node.signin.OwnAccount;
import io.holdfast.node.signin.Session;
import io.holdfast.node.signin.SignIns;
import io.holdfast.standard.Endpoint;
import io.holdfast.web.page.Denied;
import io.holdfast.web.page.ErrorPages;
import io.holdfast.web.page.SignInForms;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.MutableHttpResponse;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Function;

/** Knows people by their cookies, and scripts by their tokens. A cookie counts for pages alone, a token for the API alone. Thread-safe. */
public final class Visitors implements Sessions {
    static final String SESSION = "__Host-session";
    static final String BROWSER = "__Host-browser";
    static final String API = "/api/v1/";
    private static final String BEARER = "Bearer ";

    private final OpenSessions sessions;
    final SignIns signIns;

    private record Known(Session session, Caller caller) implements Person {
        @Override
        public Path context() {
            return session.context();
        }

        @Override
        public RestClient client(Endpoint rest) {
            return session.client(rest);
        }

        @Override
        public String csrf() {
            return session.csrf();
        }
    }

    /** Those of a node. */
    public Visitors(OpenSessions sessions, Audit audit) {
        this.sessions = sessions;
        this.signIns = new SignIns(sessions, audit);
    }

    @Override
    public Optional<Person> find(HttpRequest<?> request) {
        Origin from = Origin.of(request.getRemoteAddress());
        Optional<Session> session =
                request.getPath().startsWith(API)
                        ? request.getHeaders()
                                .getAuthorization()
                                .filter(header ->
                                        header.regionMatches(true, 0, BEARER, 0, BEARER.length()))
                                .flatMap(header ->
                                        from.during(() ->
                                                signIns.token(
                                                        header.substring(BEARER.length()).strip())))
                        : sessions.find(SignInForms.cookie(request, SESSION))
                                .filter(s -> !s.rights().isOwner());
        return session.map(
                s -> new Known(s, Caller.operator(s.name(), s.rights(), from.address())));
    }

    OwnAccount own(Visit visit) {
        return new OwnAccount(
                signIns,
                (session, change) ->
                        session.client(visit.place().rest()).api().changeOwnAccount(change));
    }

    static Session session(Visit visit) {
        return ((Known) visit.person()).session();
    }

    static HttpResponse<?> signedIn(MutableHttpResponse<?> answer, SignIns.In in) {
        return answer.cookie(SignInForms.cookie(SESSION, in.session()))
                .cookie(SignInForms.cookie(BROWSER, in.browser()).maxAge(SignIns.KNOWN));
    }

    /** What a form asks for. */
    interface Attempt {
        HttpResponse<?> make() throws Denied;
    }

    /** Makes an attempt in the name of the browser's address; {@code again} shows its form with what went wrong. */
    static HttpResponse<?> attempt(
            Visit visit, Attempt attempt, Function<String, MutableHttpResponse<?>> again) {
        return Origin.of(visit.request().getRemoteAddress())
                .during(() -> {
                    try {
                        return attempt.make();
                    } catch (Denied e) {
                        return again.apply(e.getMessage())
                                .status(
                                        e.isEarly()
                                                ? HttpStatus.TOO_MANY_REQUESTS
                                                : HttpStatus.FORBIDDEN);
                    } catch (ApiException e) {
                        return again.apply(
                                        ErrorPages.title(e)
                                                + ". "
                                                + String.valueOf(e.getMessage())
                                                        .replaceFirst("\\.$", "")
                                                + ". "
                                                + e.next())
                                .status(e.kind().httpStatus());
                    }
                });
    }
}
