package io.holdfast.node.console.accounts;

import io.holdfast.node.api.Origin;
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
    private static final String TRIP = "__Host-sign-on";

    private final ConsoleAuthenticator auth;
    private final OidcSignInService provider;

    /**
     * The model of a sign-in form.
     *
     * @param subject the provider's host (first form), the ticket (code form) or the user (invitation link); may be empty
     * @param error the error message; may be empty
     */
    public record Form(String subject, String error) {}

    LoginPageController(ConsoleAuthenticator auth) {
        this.auth = auth;
        this.provider = new OidcSignInService(auth.signIns);
    }

    private MutableHttpResponse<?> form(ConsoleRequest visit, String error) {
        return visit.page("accounts/login", new Form(provider.host().orElse(""), error));
    }

    @PublicRoute
    @Get("/login")
    HttpResponse<?> show(ConsoleRequest visit) {
        return visit.isSignedIn() ? visit.go(visit.field("back")) : form(visit, "");
    }

    @PublicRoute
    @Post("/login")
    HttpResponse<?> password(ConsoleRequest visit) {

        String browser = SignInForms.cookie(visit.request(), ConsoleAuthenticator.BROWSER);
        return ConsoleAuthenticator.attempt(
                visit,
                () ->
                        next(
                                visit,
                                auth.signIns.password(
                                        visit.field("name"),
                                        visit.field("password"),
                                        from(visit),
                                        browser)),
                error -> form(visit, error));
    }

    private static HttpResponse<?> next(ConsoleRequest visit, SignInService.Step step) {
        return switch (step) {
            case SignInService.SignedIn in ->
                    ConsoleAuthenticator.signedIn(visit.go(visit.field("back")), in);
            case SignInService.NeedsCode half ->
                    visit.page("accounts/code", new Form(half.ticket(), ""));
        };
    }

    @PublicRoute
    @Post("/login/code")
    HttpResponse<?> code(ConsoleRequest visit) {
        String ticket = visit.field("ticket");
        return ConsoleAuthenticator.attempt(
                visit,
                () -> next(visit, auth.signIns.code(ticket, visit.field("code"))),
                error ->
                        auth.signIns.awaitsCode(ticket)
                                ? visit.page("accounts/code", new Form(ticket, error))
                                : form(visit, error));
    }

    @PublicRoute
    @Get("/login/first")
    HttpResponse<?> link(ConsoleRequest visit) {
        return first(visit, "");
    }

    private MutableHttpResponse<?> first(ConsoleRequest visit, String error) {
        try {
            return visit.page(
                    "accounts/first",
                    new Form(auth.own(visit).invited(visit.field("pass")), error));
        } catch (SignInDeniedException e) {
            return form(visit, e.getMessage()).status(HttpStatus.FORBIDDEN);
        }
    }

    @PublicRoute
    @Post("/login/first")
    HttpResponse<?> choose(ConsoleRequest visit) {
        return ConsoleAuthenticator.attempt(
                visit,
                () ->
                        ConsoleAuthenticator.signedIn(
                                visit.done("/", "Your password is set"),
                                auth.own(visit)
                                        .choose(visit.field("pass"), SignInForms.chosen(visit))),
                error -> first(visit, error));
    }

    @PublicRoute
    @Get("/login/sso")
    HttpResponse<?> leave(ConsoleRequest visit) {
        String console = "https://" + visit.request().getHeaders().get("Host");
        return ConsoleAuthenticator.attempt(
                visit,
                () -> {
                    OidcSignInService.Redirect to =
                            provider.leave(console, visit.field("back"), from(visit));
                    return HttpResponse.status(HttpStatus.SEE_OTHER)
                            .header("Location", to.address())
                            .cookie(
                                    SignInForms.cookie(TRIP, to.trip())
                                            .maxAge(OidcSignInService.AWAY));
                },
                error -> form(visit, error));
    }

    @PublicRoute
    @Get(SsoConfig.WAY_BACK)
    HttpResponse<?> arrive(ConsoleRequest visit) {
        String trip = SignInForms.cookie(visit.request(), TRIP);
        return ConsoleAuthenticator.attempt(
                visit,
                () -> {
                    OidcSignInService.Callback came =
                            provider.arrive(
                                    trip, visit.field("state"), visit.field("code"), from(visit));
                    return ConsoleAuthenticator.signedIn(
                            visit.go(came.back()).cookie(SignInForms.cookie(TRIP, "").maxAge(0)),
                            came.in());
                },
                error -> form(visit, error));
    }

    private static InetAddress from(ConsoleRequest visit) {
        return visit.request().getRemoteAddress().getAddress();
    }

    @Post("/logout")
    HttpResponse<?> out(ConsoleRequest visit) {
        return Origin.of(visit.request().getRemoteAddress())
                .during(() -> {
                    auth.signIns.out(ConsoleAuthenticator.session(visit));
                    return visit.done("/login", "You are signed out")
                            .cookie(SignInForms.cookie(ConsoleAuthenticator.SESSION, "").maxAge(0));
                });
    }
}
