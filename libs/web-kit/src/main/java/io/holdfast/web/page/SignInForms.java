package io.holdfast.web.page;

import io.holdfast.node.api.PortalApi;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.cookie.Cookie;
import io.micronaut.http.cookie.SameSite;
import io.nayuki.qrcodegen.QrCode;

/** Cookies and password fields of the sign-in forms. */
public final class SignInForms {
    private SignInForms() {}

    /** The value of a cookie; empty without it. */
    public static String cookieValue(HttpRequest<?> request, String name) {
        return request.getCookies().findCookie(name).map(Cookie::getValue).orElse("");
    }

    /** Uses SameSite=Lax, so that links from mail and SSO redirects carry the cookie. Forms have a CSRF token. */
    public static Cookie secureCookie(String name, String value) {
        return Cookie.of(name, value).path("/").secure(true).httpOnly(true).sameSite(SameSite.Lax);
    }

    /** Returns the form's new password, after checking that both entries match. */
    public static String newPassword(WebExchange request) throws SignInDeniedException {
        if (!request.field("new").equals(request.field("again"))) {
            throw new SignInDeniedException("The two new passwords differ.");
        }
        return request.field("new");
    }

    /** The QR code for enrolling a second factor; {@code error} may be empty. */
    public record Scan(PortalApi.Draft draft, QrCode code, String error) {
        public Scan(PortalApi.Draft draft, String error) {
            this(draft, QrCode.encodeText(draft.uri(), QrCode.Ecc.MEDIUM), error);
        }

        /** Returns the QR code's dark modules as an SVG path. */
        public String svgPath() {
            StringBuilder path = new StringBuilder();
            for (int y = 0; y < code.size; y++) {
                for (int x = 0; x < code.size; x++) {
                    path.append(code.getModule(x, y) ? "M" + x + " " + y + "h1v1h-1z" : "");
                }
            }
            return path.toString();
        }
    }
}
