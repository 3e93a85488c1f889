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
    static final String SESSION_COOKIE = "__Host-session";
    static final String BROWSER_COOKIE = "__Host-browser";
    static final String API_PREFIX = "/api/v1/";
    private static final String BEARER_PREFIX = "Bearer ";

    private final SessionManager sessions;
    final SignInService signInService;

    private record Known(UserSession session, Caller caller) implements ConsoleUser {
        @Override
        public Path contextFile() {
            return session.contextFile();
        }

        @Override
        public RestClient restClient(Endpoint rest) {
            return session.restClient(rest);
        }

        @Override
        public String csrfToken() {
            return session.csrfToken();
        }
    }

    public ConsoleAuthenticator(SessionManager sessions, Audit audit) {
        this.sessions = sessions;
        this.signInService = new SignInService(sessions, audit);
    }

    @Override
    public Optional<ConsoleUser> find(HttpRequest<?> request) {
        Origin from = Origin.of(request.getRemoteAddress());
        Optional<UserSession> session = request.getPath().startsWith(API_PREFIX)
                ? request.getHeaders()
                        .getAuthorization()
                        .filter(header -> header.regionMatches(true, 0, BEARER_PREFIX, 0, BEARER_PREFIX.length()))
                        .flatMap(header -> from.during(() -> signInService.authenticateToken(
                                header.substring(BEARER_PREFIX.length()).strip())))
                : sessions.find(SignInForms.cookieValue(request, SESSION_COOKIE))
                        .filter(s -> !s.rights().isOwner());
        return session.map(s -> new Known(s, Caller.operator(s.name(), s.rights(), from.address())));
    }

    AccountSelfService selfService(ConsoleRequest request) {
        return new AccountSelfService(
                signInService,
                (session, change) -> session.restClient(request.nodeInfo().restEndpoint())
                        .api()
                        .changeOwnAccount(change));
    }

    static UserSession session(ConsoleRequest request) {
        return ((Known) request.user()).session();
    }

    static HttpResponse<?> withSessionCookies(MutableHttpResponse<?> response, SignInService.SignedIn signedIn) {
        return response.cookie(SignInForms.secureCookie(SESSION_COOKIE, signedIn.sessionCookie()))
                .cookie(SignInForms.secureCookie(BROWSER_COOKIE, signedIn.browserCookie())
                        .maxAge(SignInService.BROWSER_COOKIE_TTL));
    }

    /** The action that a submitted form triggers. */
    interface Attempt {
        HttpResponse<?> run() throws SignInDeniedException;
    }

    /**
     * Runs a form's action with the browser's address as its origin. On failure, {@code renderError} shows the form with the
     * message.
     */
    static HttpResponse<?> handleForm(
            ConsoleRequest request, Attempt attempt, Function<String, MutableHttpResponse<?>> renderError) {
        return request.origin().during(() -> {
            try {
                return attempt.run();
            } catch (SignInDeniedException e) {
                return renderError
                        .apply(e.getMessage())
                        .status(e.isRateLimited() ? HttpStatus.TOO_MANY_REQUESTS : HttpStatus.FORBIDDEN);
            } catch (ApiException e) {
                String what = String.valueOf(e.getMessage()).replaceFirst("\\.$", "");
                return renderError
                        .apply("%s. %s. %s".formatted(ErrorPages.title(e), what, e.next()))
                        .status(e.kind().httpStatus());
            }
        });
    }
}
