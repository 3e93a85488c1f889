package io.holdfast.node.console.dr;

import io.holdfast.node.api.Moment;
import io.holdfast.node.console.ConsoleRequest;
import io.holdfast.node.console.PageRedirectRule;
import io.holdfast.standard.Permission;
import io.micronaut.http.cookie.Cookie;
import io.micronaut.http.cookie.SameSite;
import jakarta.inject.Singleton;
import java.util.List;
import java.util.Optional;

/** Redirects users who may fail over to the takeover page once the active site is lost. */
@Singleton
final class TakeoverRedirectRule implements PageRedirectRule {
    private static final String POSTPONE_COOKIE = "__Host-later";

    /** Never redirected, so that users can still sign in and out. */
    private static final List<String> EXEMPT_PATHS = List.of("/takeover", "/account", "/login", "/logout");

    @Override
    public Optional<String> redirectPath(ConsoleRequest request) {
        boolean redirect = EXEMPT_PATHS.stream().noneMatch(request.httpRequest().getPath()::startsWith)
                && request.rights().may(Permission.MOVE)
                && request.sites().isTimeToTakeOver()
                && request.httpRequest()
                        .getCookies()
                        .findCookie(POSTPONE_COOKIE)
                        .filter(c -> c.getValue().equals(outageId(request)))
                        .isEmpty();
        return redirect ? Optional.of("/takeover") : Optional.empty();
    }

    /** Returns a cookie that suppresses the redirect for the current outage only. */
    static Cookie postponeCookie(ConsoleRequest request) {
        return Cookie.of(POSTPONE_COOKIE, outageId(request))
                .path("/")
                .secure(true)
                .httpOnly(true)
                .sameSite(SameSite.Strict);
    }

    private static String outageId(ConsoleRequest request) {
        Moment since = request.sites().otherSite().silentSince();
        return String.valueOf(since == null ? 0 : since.micros());
    }
}
