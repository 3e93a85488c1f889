package io.holdfast.node.console.accounts;

import io.holdfast.node.api.AccountView;
import io.holdfast.node.console.ConsoleRequest;
import io.holdfast.node.signin.AccountSelfService;
import io.holdfast.node.signin.SignInService;
import io.holdfast.node.signin.UserSession;
import io.holdfast.web.page.PageController;
import io.holdfast.web.page.SignInForms;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.MutableHttpResponse;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Post;
import java.time.Instant;

/** Serves the pages for the user's own account and for access management. */
@PageController
public class AccountPageController {
    private final ConsoleAuthenticator auth;

    /** The model of the user's own account page; {@code error} may be empty. */
    public record Own(AccountView.Way way, Instant until, long spares, String error) {}

    AccountPageController(ConsoleAuthenticator auth) {
        this.auth = auth;
    }

    @Get("/access")
    HttpResponse<?> access(ConsoleRequest visit) {
        return visit.page("accounts/access", AccessPage.of(visit));
    }

    @Get("/account")
    HttpResponse<?> account(ConsoleRequest visit) {
        return own(visit, "");
    }

    private MutableHttpResponse<?> own(ConsoleRequest visit, String error) {
        UserSession session = ConsoleAuthenticator.session(visit);
        return visit.page(
                "accounts/account",
                new Own(
                        session.way(),
                        session.until(),
                        auth.own(visit).sparesLeft(session),
                        error));
    }

    private static HttpResponse<?> changed(
            ConsoleRequest visit, String what, SignInService.SignedIn in) {
        return ConsoleAuthenticator.signedIn(
                visit.done("/account", what + " Your other sessions have ended."), in);
    }

    @Post("/account/password")
    HttpResponse<?> password(ConsoleRequest visit) {
        return ConsoleAuthenticator.attempt(
                visit,
                () ->
                        changed(
                                visit,
                                "Your password is changed.",
                                auth.own(visit)
                                        .changePassword(
                                                ConsoleAuthenticator.session(visit),
                                                visit.field("password"),
                                                SignInForms.chosen(visit))),
                error -> own(visit, error));
    }

    @Get("/account/factor")
    HttpResponse<?> factor(ConsoleRequest visit) {
        return ConsoleAuthenticator.session(visit).way() == AccountView.Way.PASSWORD
                ? scan(visit, "")
                : visit.go("/account");
    }

    private AccountSelfService.Draft draft(ConsoleRequest visit) {
        return auth.own(visit).draft(ConsoleAuthenticator.session(visit), visit.field("ticket"));
    }

    private MutableHttpResponse<?> scan(ConsoleRequest visit, String error) {
        return visit.page(
                "accounts/factor",
                new SignInForms.Scan(
                        draft(visit).shown(visit.place().cluster(), visit.name()), error));
    }

    @Post("/account/factor")
    HttpResponse<?> addFactor(ConsoleRequest visit) {
        return ConsoleAuthenticator.attempt(
                visit,
                () ->
                        changed(
                                visit,
                                "The second factor is on.",
                                auth.own(visit)
                                        .addFactor(
                                                ConsoleAuthenticator.session(visit),
                                                visit.field("password"),
                                                draft(visit),
                                                visit.field("code"))),
                error -> scan(visit, error));
    }

    @Post("/account/factor/off")
    HttpResponse<?> removeFactor(ConsoleRequest visit) {
        return ConsoleAuthenticator.attempt(
                visit,
                () ->
                        changed(
                                visit,
                                "The second factor is off.",
                                auth.own(visit)
                                        .removeFactor(
                                                ConsoleAuthenticator.session(visit),
                                                visit.field("password"))),
                error -> own(visit, error));
    }
}
