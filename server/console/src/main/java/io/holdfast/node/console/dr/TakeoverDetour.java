package io.holdfast.node.console.dr;

import io.holdfast.node.api.Moment;
import io.holdfast.node.console.Detour;
import io.holdfast.node.console.Visit;
import io.holdfast.standard.Permission;
import io.micronaut.http.cookie.Cookie;
import io.micronaut.http.cookie.SameSite;
import jakarta.inject.Singleton;
import java.util.List;
import java.util.Optional;

/** Shows the takeover instead of every page, to whoever may fail over, once the active site is lost. */
@Singleton
final class TakeoverDetour implements Detour {
    private static final String LATER = "__Host-later";

    /** A person must be able to get in and out. */
    private static final List<String> FREE = List.of("/takeover", "/account", "/login", "/logout");

    @Override
    public Optional<String> instead(Visit visit) {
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

    /** Lets a browser see the other pages during this silence, and not during the next. */
    static Cookie later(Visit visit) {
        return Cookie.of(LATER, silence(visit))
                .path("/")
                .secure(true)
                .httpOnly(true)
                .sameSite(SameSite.Strict);
    }

    private static String silence(Visit visit) {
        Moment since = visit.sites().there().silentSince();
        return String.valueOf(since == null ? 0 : since.micros());
    }
}
