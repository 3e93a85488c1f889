package io.holdfast.node.console.accounts;

import io.holdfast.node.console.ConsoleRequest;
import io.holdfast.node.init.SsoConfig;
import io.holdfast.node.signin.OidcSignInService;
import io.holdfast.node.signin.SignInService;
import io.holdfast.web.page.PageController;
import io.holdfast.web.page.PublicRoute;
import io.holdfast.web.page.SignInDeniedException;
import io.holdfast.web.page.SignInForms;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.MutableHttpResponse;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Post;
import java.net.InetAddress;

/** Serves the sign-in and sign-out pages. */
@PageController
public class LoginPageController {
    private static final String SSO_STATE_COOKIE = "__Host-sign-on";

    private final ConsoleAuthenticator auth;
    private final OidcSignInService oidcService;

    /**
     * The model of a sign-in form.
     *
     * @param subject the provider's host (first form), the ticket (code form) or the user (invitation link); may be empty
     * @param error the error message; may be empty
     */
    public record Form(String subject, String error) {}

    LoginPageController(ConsoleAuthenticator auth) {
        this.auth = auth;
        this.oidcService = new OidcSignInService(auth.signInService);
    }

    private MutableHttpResponse<?> renderLogin(ConsoleRequest request, String error) {
        return request.render(
                "accounts/login", new Form(oidcService.providerHost().orElse(""), error));
    }

    @PublicRoute
    @Get("/login")
    HttpResponse<?> show(ConsoleRequest request) {
        return request.isSignedIn() ? request.redirect(request.field("back")) : renderLogin(request, "");
    }

    @PublicRoute
    @Post("/login")
    HttpResponse<?> submitPassword(ConsoleRequest request) {

        String browser = SignInForms.cookieValue(request.httpRequest(), ConsoleAuthenticator.BROWSER_COOKIE);
        return ConsoleAuthenticator.handleForm(
                request,
                () -> respondToStep(
                        request,
                        auth.signInService.signInWithPassword(
                                request.field("name"), request.field("password"), remoteAddress(request), browser)),
                error -> renderLogin(request, error));
    }

    private static HttpResponse<?> respondToStep(ConsoleRequest request, SignInService.Step step) {
        return switch (step) {
            case SignInService.SignedIn in ->
                ConsoleAuthenticator.withSessionCookies(request.redirect(request.field("back")), in);
            case SignInService.NeedsCode pending -> request.render("accounts/code", new Form(pending.ticket(), ""));
        };
    }

    @PublicRoute
    @Post("/login/code")
    HttpResponse<?> submitCode(ConsoleRequest request) {
        String ticket = request.field("ticket");
        return ConsoleAuthenticator.handleForm(
                request,
                () -> respondToStep(request, auth.signInService.signInWithCode(ticket, request.field("code"))),
                error -> auth.signInService.awaitsCode(ticket)
                        ? request.render("accounts/code", new Form(ticket, error))
                        : renderLogin(request, error));
    }

    @PublicRoute
    @Get("/login/first")
    HttpResponse<?> showInvitation(ConsoleRequest request) {
        return renderInvitation(request, "");
    }

    private MutableHttpResponse<?> renderInvitation(ConsoleRequest request, String error) {
        try {
            return request.render(
                    "accounts/first",
                    new Form(auth.selfService(request).invitedUserName(request.field("pass")), error));
        } catch (SignInDeniedException e) {
            return renderLogin(request, e.getMessage()).status(HttpStatus.FORBIDDEN);
        }
    }

    @PublicRoute
    @Post("/login/first")
    HttpResponse<?> setFirstPassword(ConsoleRequest request) {
        return ConsoleAuthenticator.handleForm(
                request,
                () -> ConsoleAuthenticator.withSessionCookies(
                        request.redirectWithToast("/", "Your password is set"),
                        auth.selfService(request)
                                .setFirstPassword(request.field("pass"), SignInForms.newPassword(request))),
                error -> renderInvitation(request, error));
    }

    @PublicRoute
    @Get("/login/sso")
    HttpResponse<?> startSso(ConsoleRequest request) {
        String console = "https://" + request.httpRequest().getHeaders().get("Host");
        return ConsoleAuthenticator.handleForm(
                request,
                () -> {
                    OidcSignInService.Redirect to =
                            oidcService.startSignIn(console, request.field("back"), remoteAddress(request));
                    return HttpResponse.status(HttpStatus.SEE_OTHER)
                            .header("Location", to.url())
                            .cookie(SignInForms.secureCookie(SSO_STATE_COOKIE, to.stateCookie())
                                    .maxAge(OidcSignInService.SIGN_IN_TIMEOUT));
                },
                error -> renderLogin(request, error));
    }

    @PublicRoute
    @Get(SsoConfig.CALLBACK_PATH)
    HttpResponse<?> finishSso(ConsoleRequest request) {
        String stateCookie = SignInForms.cookieValue(request.httpRequest(), SSO_STATE_COOKIE);
        return ConsoleAuthenticator.handleForm(
                request,
                () -> {
                    OidcSignInService.Callback callback = oidcService.finishSignIn(
                            stateCookie, request.field("state"), request.field("code"), remoteAddress(request));
                    return ConsoleAuthenticator.withSessionCookies(
                            request.redirect(callback.returnPath())
                                    .cookie(SignInForms.secureCookie(SSO_STATE_COOKIE, "")
                                            .maxAge(0)),
                            callback.signedIn());
                },
                error -> renderLogin(request, error));
    }

    private static InetAddress remoteAddress(ConsoleRequest request) {
        return request.httpRequest().getRemoteAddress().getAddress();
    }

    @Post("/logout")
    HttpResponse<?> signOut(ConsoleRequest request) {
        return request.origin().during(() -> {
            auth.signInService.signOut(ConsoleAuthenticator.session(request));
            return request.redirectWithToast("/login", "You are signed out")
                    .cookie(SignInForms.secureCookie(ConsoleAuthenticator.SESSION_COOKIE, "")
                            .maxAge(0));
        });
    }
}
