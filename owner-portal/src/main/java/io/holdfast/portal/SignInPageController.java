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
    private static final Duration KNOWN = Duration.ofDays(400);

    private static final String TRIP = "__Host-owners-trip";
    private static final Duration AWAY = Duration.ofMinutes(15);

    /**
     * The model of a sign-in form.
     *
     * @param subject the ticket (code form) or the user (invitation link); otherwise empty
     * @param error the error message; may be empty
     */
    public record Form(String subject, String error) {}

    private static PortalApi.Typed typed(PortalRequest stay) {
        try {
            return new PortalApi.Typed(
                    stay.field("name"),
                    stay.field("password"),
                    SignInForms.chosen(stay),
                    stay.field("code"),
                    stay.field("pass") + stay.field("ticket"),
                    SignInForms.cookie(stay.request(), PortalRequest.BROWSER));
        } catch (SignInDeniedException e) {
            throw ApiException.forbidden(e.getMessage(), "");
        }
    }

    /** Runs a form's action. If it is denied, {@code renderError} shows the form with the reason. */
    private static HttpResponse<?> attempt(
            Supplier<HttpResponse<?>> attempt, Function<String, MutableHttpResponse<?>> again) {
        try {
            return attempt.get();
        } catch (ApiException e) {
            if (!e.isForbidden()) {
                throw e;
            }
            return again.apply(e.getMessage()).status(HttpStatus.FORBIDDEN);
        }
    }

    private static HttpResponse<?> enter(
            PortalRequest stay, PortalApi.Entry entry, MutableHttpResponse<?> onward) {
        return entry.session().isEmpty()
                ? stay.page("code", new Form(entry.ticket(), ""))
                : onward.cookie(SignInForms.cookie(PortalRequest.SESSION, entry.session()))
                        .cookie(
                                SignInForms.cookie(PortalRequest.BROWSER, entry.browser())
                                        .maxAge(KNOWN));
    }

    private static MutableHttpResponse<?> form(PortalRequest stay, String error) {
        return stay.page("login", new Form("", error));
    }

    @PublicRoute
    @Get("/login")
    HttpResponse<?> show(PortalRequest stay) {
        return stay.isSignedIn() ? stay.go(stay.field("back")) : form(stay, "");
    }

    @PublicRoute
    @Post("/login")
    HttpResponse<?> password(PortalRequest stay) {
        return attempt(
                () -> enter(stay, stay.desk().password(typed(stay)), stay.go(stay.field("back"))),
                error -> form(stay, error));
    }

    @PublicRoute
    @Post("/login/code")
    HttpResponse<?> code(PortalRequest stay) {
        return attempt(
                () -> enter(stay, stay.desk().code(typed(stay)), stay.go(stay.field("back"))),
                error -> stay.page("code", new Form(stay.field("ticket"), error)));
    }

    @PublicRoute
    @Get("/login/first")
    HttpResponse<?> link(PortalRequest stay) {
        return first(stay, "");
    }

    private static MutableHttpResponse<?> first(PortalRequest stay, String error) {
        try {
            var link = new PortalApi.Typed("", "", "", "", stay.field("pass"), "");
            return stay.page("first", new Form(stay.desk().invited(link).name(), error));
        } catch (ApiException e) {
            if (!e.isForbidden()) {
                throw e;
            }
            return form(
                            stay,
                            "This link is used, expired, or for another portal. Ask the backup team for a new one.")
                    .status(HttpStatus.FORBIDDEN);
        }
    }

    @PublicRoute
    @Post("/login/first")
    HttpResponse<?> choose(PortalRequest stay) {
        return attempt(
                () ->
                        enter(
                                stay,
                                stay.desk().choose(typed(stay)),
                                stay.done("/", "Your password is set")),
                error -> first(stay, error));
    }

    @PublicRoute
    @Get("/login/sso")
    HttpResponse<?> leave(PortalRequest stay) {
        var trip =
                new PortalApi.Trip(
                        "https://" + stay.request().getHeaders().get("Host"),
                        stay.field("back"),
                        "",
                        "",
                        "");
        return attempt(
                () -> {
                    PortalApi.Departure to = stay.desk().leave(trip);
                    return HttpResponse.status(HttpStatus.SEE_OTHER)
                            .header("Location", to.address())
                            .cookie(SignInForms.cookie(TRIP, to.ticket()).maxAge(AWAY));
                },
                error -> form(stay, error));
    }

    @PublicRoute
    @Get(PortalApi.Trip.WAY_BACK)
    HttpResponse<?> arrive(PortalRequest stay) {
        var trip =
                new PortalApi.Trip(
                        "",
                        "",
                        SignInForms.cookie(stay.request(), TRIP),
                        stay.field("state"),
                        stay.field("code"));
        return attempt(
                () -> {
                    PortalApi.Arrival came = stay.desk().arrive(trip);
                    return enter(
                            stay,
                            came.entry(),
                            stay.go(came.back()).cookie(SignInForms.cookie(TRIP, "").maxAge(0)));
                },
                error -> form(stay, error));
    }

    @Post("/logout")
    HttpResponse<?> out(PortalRequest stay) {
        var _ = stay.desk().signOut();
        return stay.done("/login", "You are signed out")
                .cookie(SignInForms.cookie(PortalRequest.SESSION, "").maxAge(0));
    }

    @Get("/account")
    HttpResponse<?> account(PortalRequest stay) {
        return own(stay, "");
    }

    private static MutableHttpResponse<?> own(PortalRequest stay, String error) {
        return stay.page("account", new Form("", error));
    }

    private static HttpResponse<?> changed(PortalRequest stay, String what, PortalApi.Entry entry) {
        return enter(stay, entry, stay.done("/account", what + " Your other sessions have ended."));
    }

    @Post("/account/password")
    HttpResponse<?> changePassword(PortalRequest stay) {
        return attempt(
                () ->
                        changed(
                                stay,
                                "Your password is changed.",
                                stay.desk().changePassword(typed(stay))),
                error -> own(stay, error));
    }

    @Get("/account/factor")
    HttpResponse<?> factor(PortalRequest stay) {
        return stay.self().way() == AccountView.Way.PASSWORD ? scan(stay, "") : stay.go("/account");
    }

    private static MutableHttpResponse<?> scan(PortalRequest stay, String error) {
        return stay.page("factor", new SignInForms.Scan(stay.desk().draft(typed(stay)), error));
    }

    @Post("/account/factor")
    HttpResponse<?> addFactor(PortalRequest stay) {
        return attempt(
                () -> changed(stay, "The second factor is on.", stay.desk().addFactor(typed(stay))),
                error -> scan(stay, error));
    }

    @Post("/account/factor/off")
    HttpResponse<?> removeFactor(PortalRequest stay) {
        return attempt(
                () ->
                        changed(
                                stay,
                                "The second factor is off.",
                                stay.desk().removeFactor(typed(stay))),
                error -> own(stay, error));
    }
}
