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
    public record Own(AccountView.Way signInMethod, Instant sessionExpiry, long spareCodesLeft, String error) {}

    AccountPageController(ConsoleAuthenticator auth) {
        this.auth = auth;
    }

    @Get("/access")
    HttpResponse<?> showAccess(ConsoleRequest request) {
        return request.render("accounts/access", AccessPage.of(request));
    }

    @Get("/account")
    HttpResponse<?> showAccount(ConsoleRequest request) {
        return renderAccount(request, "");
    }

    private MutableHttpResponse<?> renderAccount(ConsoleRequest request, String error) {
        UserSession session = ConsoleAuthenticator.session(request);
        return request.render(
                "accounts/account",
                new Own(
                        session.signInMethod(),
                        session.expiry(),
                        auth.selfService(request).spareCodesLeft(session),
                        error));
    }

    private static HttpResponse<?> redirectAfterChange(
            ConsoleRequest request, String message, SignInService.SignedIn signedIn) {
        return ConsoleAuthenticator.withSessionCookies(
                request.redirectWithToast("/account", message + " Your other sessions have ended."), signedIn);
    }

    @Post("/account/password")
    HttpResponse<?> changePassword(ConsoleRequest request) {
        return ConsoleAuthenticator.handleForm(
                request,
                () -> redirectAfterChange(
                        request,
                        "Your password is changed.",
                        auth.selfService(request)
                                .changePassword(
                                        ConsoleAuthenticator.session(request),
                                        request.field("password"),
                                        SignInForms.newPassword(request))),
                error -> renderAccount(request, error));
    }

    @Get("/account/factor")
    HttpResponse<?> showFactorSetup(ConsoleRequest request) {
        return ConsoleAuthenticator.session(request).signInMethod() == AccountView.Way.PASSWORD
                ? renderFactorSetup(request, "")
                : request.redirect("/account");
    }

    private AccountSelfService.Draft factorDraft(ConsoleRequest request) {
        return auth.selfService(request).factorDraft(ConsoleAuthenticator.session(request), request.field("ticket"));
    }

    private MutableHttpResponse<?> renderFactorSetup(ConsoleRequest request, String error) {
        return request.render(
                "accounts/factor",
                new SignInForms.Scan(
                        factorDraft(request).toView(request.nodeInfo().cluster(), request.userName()), error));
    }

    @Post("/account/factor")
    HttpResponse<?> addFactor(ConsoleRequest request) {
        return ConsoleAuthenticator.handleForm(
                request,
                () -> redirectAfterChange(
                        request,
                        "The second factor is on.",
                        auth.selfService(request)
                                .addFactor(
                                        ConsoleAuthenticator.session(request),
                                        request.field("password"),
                                        factorDraft(request),
                                        request.field("code"))),
                error -> renderFactorSetup(request, error));
    }

    @Post("/account/factor/off")
    HttpResponse<?> removeFactor(ConsoleRequest request) {
        return ConsoleAuthenticator.handleForm(
                request,
                () -> redirectAfterChange(
                        request,
                        "The second factor is off.",
                        auth.selfService(request)
                                .removeFactor(ConsoleAuthenticator.session(request), request.field("password"))),
                error -> renderAccount(request, error));
    }
}
