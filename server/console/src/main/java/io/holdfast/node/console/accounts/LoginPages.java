package io.holdfast.node.console.accounts;

import io.holdfast.node.api.Origin;
import io.holdfast.node.console.Visit;
import io.holdfast.node.init.SignOn;
import io.holdfast.node.signin.SignIns;
import io.holdfast.node.signin.SingleSignOn;
import io.holdfast.web.page.Denied;
import io.holdfast.web.page.Open;
import io.holdfast.web.page.Pages;
import io.holdfast.web.page.SignInForms;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.MutableHttpResponse;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Post;
import java.net.InetAddress;

/** Signing in and out. */
@Pages
public class LoginPages {
    private static final String TRIP = "__Host-sign-on";

    private final Visitors visitors;
    private final SingleSignOn provider;

    /**
     * What a form for signing in shows.
     *
     * @param subject of the first form the provider's host, of the second one the ticket, of a link the user; or empty
     * @param error what went wrong; or empty
     */
    public record Form(String subject, String error) {}

    LoginPages(Visitors visitors) {
        this.visitors = visitors;
        this.provider = new SingleSignOn(visitors.signIns);
    }

    private MutableHttpResponse<?> form(Visit visit, String error) {
        return visit.page("accounts/login", new Form(provider.host().orElse(""), error));
    }

    @Open
    @Get("/login")
    HttpResponse<?> show(Visit visit) {
        return visit.isSignedIn() ? visit.go(visit.field("back")) : form(visit, "");
    }

    @Open
    @Post("/login")
    HttpResponse<?> password(Visit visit) {

        String browser = SignInForms.cookie(visit.request(), Visitors.BROWSER);
        return Visitors.attempt(
                visit,
                () ->
                        next(
                                visit,
                                visitors.signIns.password(
                                        visit.field("name"),
                                        visit.field("password"),
                                        from(visit),
                                        browser)),
                error -> form(visit, error));
    }

    private static HttpResponse<?> next(Visit visit, SignIns.Step step) {
        return switch (step) {
            case SignIns.In in -> Visitors.signedIn(visit.go(visit.field("back")), in);
            case SignIns.NeedsCode half -> visit.page("accounts/code", new Form(half.ticket(), ""));
        };
    }

    @Open
    @Post("/login/code")
    HttpResponse<?> code(Visit visit) {
        String ticket = visit.field("ticket");
        return Visitors.attempt(
                visit,
                () -> next(visit, visitors.signIns.code(ticket, visit.field("code"))),
                error ->
                        visitors.signIns.awaitsCode(ticket)
                                ? visit.page("accounts/code", new Form(ticket, error))
                                : form(visit, error));
    }

    @Open
    @Get("/login/first")
    HttpResponse<?> link(Visit visit) {
        return first(visit, "");
    }

    private MutableHttpResponse<?> first(Visit visit, String error) {
        try {
            return visit.page(
                    "accounts/first",
                    new Form(visitors.own(visit).invited(visit.field("pass")), error));
        } catch (Denied e) {
            return form(visit, e.getMessage()).status(HttpStatus.FORBIDDEN);
        }
    }

    @Open
    @Post("/login/first")
    HttpResponse<?> choose(Visit visit) {
        return Visitors.attempt(
                visit,
                () ->
                        Visitors.signedIn(
                                visit.done("/", "Your password is set"),
                                visitors.own(visit)
                                        .choose(visit.field("pass"), SignInForms.chosen(visit))),
                error -> first(visit, error));
    }

    @Open
    @Get("/login/sso")
    HttpResponse<?> leave(Visit visit) {
        String console = "https://" + visit.request().getHeaders().get("Host");
        return Visitors.attempt(
                visit,
                () -> {
                    SingleSignOn.Departure to =
                            provider.leave(console, visit.field("back"), from(visit));
                    return HttpResponse.status(HttpStatus.SEE_OTHER)
                            .header("Location", to.address())
                            .cookie(SignInForms.cookie(TRIP, to.trip()).maxAge(SingleSignOn.AWAY));
                },
                error -> form(visit, error));
    }

    @Open
    @Get(SignOn.WAY_BACK)
    HttpResponse<?> arrive(Visit visit) {
        String trip = SignInForms.cookie(visit.request(), TRIP);
        return Visitors.attempt(
                visit,
                () -> {
                    SingleSignOn.Arrival came =
                            provider.arrive(
                                    trip, visit.field("state"), visit.field("code"), from(visit));
                    return Visitors.signedIn(
                            visit.go(came.back()).cookie(SignInForms.cookie(TRIP, "").maxAge(0)),
                            came.in());
                },
                error -> form(visit, error));
    }

    private static InetAddress from(Visit visit) {
        return visit.request().getRemoteAddress().getAddress();
    }

    @Post("/logout")
    HttpResponse<?> out(Visit visit) {
        return Origin.of(visit.request().getRemoteAddress())
                .during(() -> {
                    visitors.signIns.out(Visitors.session(visit));
                    return visit.done("/login", "You are signed out")
                            .cookie(SignInForms.cookie(Visitors.SESSION, "").maxAge(0));
                });
    }
}
