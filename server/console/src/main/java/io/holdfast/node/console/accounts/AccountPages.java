package io.holdfast.node.console.accounts;

import io.holdfast.node.api.AccountView;
import io.holdfast.node.console.Visit;
import io.holdfast.node.signin.OwnAccount;
import io.holdfast.node.signin.Session;
import io.holdfast.node.signin.SignIns;
import io.holdfast.web.page.Pages;
import io.holdfast.web.page.SignInForms;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.MutableHttpResponse;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Post;
import java.time.Instant;

/** The own account, and who else has one. */
@Pages
public class AccountPages {
    private final Visitors visitors;

    /** What the own account's page shows; {@code error} may be empty. */
    public record Own(AccountView.Way way, Instant until, long spares, String error) {}

    AccountPages(Visitors visitors) {
        this.visitors = visitors;
    }

    @Get("/access")
    HttpResponse<?> access(Visit visit) {
        return visit.page("accounts/access", AccessPage.of(visit));
    }

    @Get("/account")
    HttpResponse<?> account(Visit visit) {
        return own(visit, "");
    }

    private MutableHttpResponse<?> own(Visit visit, String error) {
        Session session = Visitors.session(visit);
        return visit.page(
                "accounts/account",
                new Own(
                        session.way(),
                        session.until(),
                        visitors.own(visit).sparesLeft(session),
                        error));
    }

    private static HttpResponse<?> changed(Visit visit, String what, SignIns.In in) {
        return Visitors.signedIn(
                visit.done("/account", what + " Your other sessions have ended."), in);
    }

    @Post("/account/password")
    HttpResponse<?> password(Visit visit) {
        return Visitors.attempt(
                visit,
                () ->
                        changed(
                                visit,
                                "Your password is changed.",
                                visitors.own(visit)
                                        .changePassword(
                                                Visitors.session(visit),
                                                visit.field("password"),
                                                SignInForms.chosen(visit))),
                error -> own(visit, error));
    }

    @Get("/account/factor")
    HttpResponse<?> factor(Visit visit) {
        return Visitors.session(visit).way() == AccountView.Way.PASSWORD
                ? scan(visit, "")
                : visit.go("/account");
    }

    private OwnAccount.Draft draft(Visit visit) {
        return visitors.own(visit).draft(Visitors.session(visit), visit.field("ticket"));
    }

    private MutableHttpResponse<?> scan(Visit visit, String error) {
        return visit.page(
                "accounts/factor",
                new SignInForms.Scan(
                        draft(visit).shown(visit.place().cluster(), visit.name()), error));
    }

    @Post("/account/factor")
    HttpResponse<?> addFactor(Visit visit) {
        return Visitors.attempt(
                visit,
                () ->
                        changed(
                                visit,
                                "The second factor is on.",
                                visitors.own(visit)
                                        .addFactor(
                                                Visitors.session(visit),
                                                visit.field("password"),
                                                draft(visit),
                                                visit.field("code"))),
                error -> scan(visit, error));
    }

    @Post("/account/factor/off")
    HttpResponse<?> removeFactor(Visit visit) {
        return Visitors.attempt(
                visit,
                () ->
                        changed(
                                visit,
                                "The second factor is off.",
                                visitors.own(visit)
                                        .removeFactor(
                                                Visitors.session(visit), visit.field("password"))),
                error -> own(visit, error));
    }
}
