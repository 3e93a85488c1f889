package io.holdfast.node.console.accounts;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Audit;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.Origin;
import io.holdfast.node.client.RestClient;
import io.holdfast.node.console.ConsoleRequest;
import io.holdfast.node.console.ConsoleUser;
import io.holdfast.node.console.SessionResolver;
import io.holdfast.node.signin.AccountSelfService;
import io.holdfast.node.signin.SessionManager;
import io.holdfast.node.signin.SignInService;
import io.holdfast.node.signin.UserSession;
import io.holdfast.standard.Endpoint;
import io.holdfast.web.page.ErrorPages;
import io.holdfast.web.page.SignInDeniedException;
import io.holdfast.web.page.SignInForms;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.MutableHttpResponse;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Function;

/** Authenticates users by cookie, and scripts by token. A cookie is valid only for pages, a token only for the API. Thread-safe. */
public final class ConsoleAuthenticator implements SessionResolver {
    static final String SESSION = "__Host-session";
    static final String BROWSER = "__Host-browser";
    static final String API = "/api/v1/";
    private static final String BEARER = "Bearer ";

    private final SessionManager sessions;
    final SignInService signIns;

    private record Known(UserSession session, Caller caller) implements ConsoleUser {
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

    public ConsoleAuthenticator(SessionManager sessions, Audit audit) {
        this.sessions = sessions;
        this.signIns = new SignInService(sessions, audit);
    }

    @Override
    public Optional<ConsoleUser> find(HttpRequest<?> request) {
        Origin from = Origin.of(request.getRemoteAddress());
        Optional<UserSession> session =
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

    AccountSelfService own(ConsoleRequest visit) {
        return new AccountSelfService(
                signIns,
                (session, change) ->
                        session.client(visit.place().rest()).api().changeOwnAccount(change));
    }

    static UserSession session(ConsoleRequest visit) {
        return ((Known) visit.person()).session();
    }

    static HttpResponse<?> signedIn(MutableHttpResponse<?> answer, SignInService.SignedIn in) {
        return answer.cookie(SignInForms.cookie(SESSION, in.session()))
                .cookie(SignInForms.cookie(BROWSER, in.browser()).maxAge(SignInService.KNOWN));
    }

    /** The action that a submitted form triggers. */
    interface Attempt {
        HttpResponse<?> make() throws SignInDeniedException;
    }

    /**
     * Runs a form's action with the browser's address as its origin. On failure, {@code renderError} shows the form with the
     * message.
     */
    static HttpResponse<?> attempt(
            ConsoleRequest visit, Attempt attempt, Function<String, MutableHttpResponse<?>> again) {
        return Origin.of(visit.request().getRemoteAddress())
                .during(() -> {
                    try {
                        return attempt.make();
                    } catch (SignInDeniedException e) {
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
