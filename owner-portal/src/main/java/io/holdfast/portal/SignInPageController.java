package io.holdfast.portal;

import io.holdfast.node.api.AccountView;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.PortalApi;
import io.holdfast.web.page.PageController;
import io.holdfast.web.page.PublicRoute;
import io.holdfast.web.page.SignInDeniedException;
import io.holdfast.web.page.SignInForms;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.MutableHttpResponse;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Post;
import java.time.Duration;
import java.util.function.Function;
import java.util.function.Supplier;

/** Serves the sign-in, sign-out and account pages. A node validates all input. */
@PageController
public class SignInPageController {
    /** The longest cookie lifetime that browsers allow. */
    private static final Duration BROWSER_COOKIE_TTL = Duration.ofDays(400);

    private static final String SSO_STATE_COOKIE = "__Host-owners-trip";
    private static final Duration SSO_TIMEOUT = Duration.ofMinutes(15);

    /**
     * The model of a sign-in form.
     *
     * @param subject the ticket (code form) or the user (invitation link); otherwise empty
     * @param error the error message; may be empty
     */
    public record Form(String subject, String error) {}

    private static PortalApi.Typed readCredentials(PortalRequest request) {
        try {
            return new PortalApi.Typed(
                    request.field("name"),
                    request.field("password"),
                    SignInForms.newPassword(request),
                    request.field("code"),
                    request.field("pass") + request.field("ticket"),
                    SignInForms.cookieValue(request.httpRequest(), PortalRequest.BROWSER_COOKIE));
        } catch (SignInDeniedException e) {
            throw ApiException.forbidden(e.getMessage(), "");
        }
    }

    /** Runs a form's action. If it is denied, {@code renderError} shows the form with the reason. */
    private static HttpResponse<?> handleForm(
            Supplier<HttpResponse<?>> attempt, Function<String, MutableHttpResponse<?>> renderError) {
        try {
            return attempt.get();
        } catch (ApiException e) {
            if (!e.isForbidden()) {
                throw e;
            }
            return renderError.apply(e.getMessage()).status(HttpStatus.FORBIDDEN);
        }
    }

    private static HttpResponse<?> continueSignIn(
            PortalRequest request, PortalApi.Entry entry, MutableHttpResponse<?> redirect) {
        return entry.session().isEmpty()
                ? request.render("code", new Form(entry.ticket(), ""))
                : redirect.cookie(SignInForms.secureCookie(PortalRequest.SESSION_COOKIE, entry.session()))
                        .cookie(SignInForms.secureCookie(PortalRequest.BROWSER_COOKIE, entry.browser())
                                .maxAge(BROWSER_COOKIE_TTL));
    }

    private static MutableHttpResponse<?> renderLogin(PortalRequest request, String error) {
        return request.render("login", new Form("", error));
    }

    @PublicRoute
    @Get("/login")
    HttpResponse<?> show(PortalRequest request) {
        return request.isSignedIn() ? request.redirect(request.field("back")) : renderLogin(request, "");
    }

    @PublicRoute
    @Post("/login")
    HttpResponse<?> submitPassword(PortalRequest request) {
        return handleForm(
                () -> continueSignIn(
                        request,
                        request.signInApi().password(readCredentials(request)),
                        request.redirect(request.field("back"))),
                error -> renderLogin(request, error));
    }

    @PublicRoute
    @Post("/login/code")
    HttpResponse<?> submitCode(PortalRequest request) {
        return handleForm(
                () -> continueSignIn(
                        request,
                        request.signInApi().code(readCredentials(request)),
                        request.redirect(request.field("back"))),
                error -> request.render("code", new Form(request.field("ticket"), error)));
    }

    @PublicRoute
    @Get("/login/first")
    HttpResponse<?> showInvitation(PortalRequest request) {
        return renderInvitation(request, "");
    }

    private static MutableHttpResponse<?> renderInvitation(PortalRequest request, String error) {
        try {
            var link = new PortalApi.Typed("", "", "", "", request.field("pass"), "");
            return request.render(
                    "first", new Form(request.signInApi().invited(link).name(), error));
        } catch (ApiException e) {
            if (!e.isForbidden()) {
                throw e;
            }
            return renderLogin(
                            request,
                            "This link is used, expired, or for another portal. Ask the backup team for a new one.")
                    .status(HttpStatus.FORBIDDEN);
        }
    }

    @PublicRoute
    @Post("/login/first")
    HttpResponse<?> setFirstPassword(PortalRequest request) {
        return handleForm(
                () -> continueSignIn(
                        request,
                        request.signInApi().choose(readCredentials(request)),
                        request.redirectWithToast("/", "Your password is set")),
                error -> renderInvitation(request, error));
    }

    @PublicRoute
    @Get("/login/sso")
    HttpResponse<?> startSso(PortalRequest request) {
        var trip = new PortalApi.Trip(
                "https://" + request.httpRequest().getHeaders().get("Host"), request.field("back"), "", "", "");
        return handleForm(
                () -> {
                    PortalApi.Departure to = request.signInApi().leave(trip);
                    return HttpResponse.status(HttpStatus.SEE_OTHER)
                            .header("Location", to.address())
                            .cookie(SignInForms.secureCookie(SSO_STATE_COOKIE, to.ticket())
                                    .maxAge(SSO_TIMEOUT));
                },
                error -> renderLogin(request, error));
    }

    @PublicRoute
    @Get(PortalApi.Trip.WAY_BACK)
    HttpResponse<?> finishSso(PortalRequest request) {
        var trip = new PortalApi.Trip(
                "",
                "",
                SignInForms.cookieValue(request.httpRequest(), SSO_STATE_COOKIE),
                request.field("state"),
                request.field("code"));
        return handleForm(
                () -> {
                    PortalApi.Arrival arrival = request.signInApi().arrive(trip);
                    return continueSignIn(
                            request,
                            arrival.entry(),
                            request.redirect(arrival.back())
                                    .cookie(SignInForms.secureCookie(SSO_STATE_COOKIE, "")
                                            .maxAge(0)));
                },
                error -> renderLogin(request, error));
    }

    @Post("/logout")
    HttpResponse<?> signOut(PortalRequest request) {
        var _ = request.signInApi().signOut();
        return request.redirectWithToast("/login", "You are signed out")
                .cookie(SignInForms.secureCookie(PortalRequest.SESSION_COOKIE, "")
                        .maxAge(0));
    }

    @Get("/account")
    HttpResponse<?> showAccount(PortalRequest request) {
        return renderAccount(request, "");
    }

    private static MutableHttpResponse<?> renderAccount(PortalRequest request, String error) {
        return request.render("account", new Form("", error));
    }

    private static HttpResponse<?> redirectAfterChange(PortalRequest request, String message, PortalApi.Entry entry) {
        return continueSignIn(
                request, entry, request.redirectWithToast("/account", message + " Your other sessions have ended."));
    }

    @Post("/account/password")
    HttpResponse<?> changePassword(PortalRequest request) {
        return handleForm(
                () -> redirectAfterChange(
                        request,
                        "Your password is changed.",
                        request.signInApi().changePassword(readCredentials(request))),
                error -> renderAccount(request, error));
    }

    @Get("/account/factor")
    HttpResponse<?> showFactorSetup(PortalRequest request) {
        return request.user().way() == AccountView.Way.PASSWORD
                ? renderFactorSetup(request, "")
                : request.redirect("/account");
    }

    private static MutableHttpResponse<?> renderFactorSetup(PortalRequest request, String error) {
        return request.render(
                "factor", new SignInForms.Scan(request.signInApi().draft(readCredentials(request)), error));
    }

    @Post("/account/factor")
    HttpResponse<?> addFactor(PortalRequest request) {
        return handleForm(
                () -> redirectAfterChange(
                        request, "The second factor is on.", request.signInApi().addFactor(readCredentials(request))),
                error -> renderFactorSetup(request, error));
    }

    @Post("/account/factor/off")
    HttpResponse<?> removeFactor(PortalRequest request) {
        return handleForm(
                () -> redirectAfterChange(
                        request,
                        "The second factor is off.",
                        request.signInApi().removeFactor(readCredentials(request))),
                error -> renderAccount(request, error));
    }
}
