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
    private static final String LATER = "__Host-later";

    /** Never redirected, so that users can still sign in and out. */
    private static final List<String> FREE = List.of("/takeover", "/account", "/login", "/logout");

    @Override
    public Optional<String> instead(ConsoleRequest visit) {
        boolean now =
                FREE.stream().noneMatch(visit.request().getPath()::startsWith)
                        && visit.rights().may(Permission.MOVE)
                        && visit.sites().isTimeToTakeOver()
                        && visit.request()
                                .getCookies()
                                .findCookie(LATER)
                                .filter(c -> c.getValue().equals(silence(visit)))
                                .isEmpty();
        return now ? Optional.of("/takeover") : Optional.empty();
    }

    /** Returns a cookie that suppresses the redirect for the current outage only. */
    static Cookie later(ConsoleRequest visit) {
        return Cookie.of(LATER, silence(visit))
                .path("/")
                .secure(true)
                .httpOnly(true)
                .sameSite(SameSite.Strict);
    }

    private static String silence(ConsoleRequest visit) {
        Moment since = visit.sites().there().silentSince();
        return String.valueOf(since == null ? 0 : since.micros());
    }
}
