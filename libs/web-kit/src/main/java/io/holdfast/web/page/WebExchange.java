package io.holdfast.web.page;

import io.holdfast.node.api.ApiException;
import io.holdfast.web.http.BrowserConnectionLimiter;
import io.holdfast.web.http.RequestBodyLimiter;
import io.micronaut.http.HttpMethod;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.MediaType;
import io.micronaut.http.MutableHttpResponse;
import io.micronaut.http.cookie.Cookie;
import io.micronaut.http.cookie.SameSite;
import io.micronaut.http.server.netty.NettyHttpRequest;
import io.micronaut.web.router.RouteAttributes;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.net.URI;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** One browser request at the console or the portal: its input, whether to trust it, and the ways to respond. Not thread-safe. */
public abstract class WebExchange {
    private static final String TOAST_COOKIE = "__Host-toast";
    private static final int MAX_TOAST_CHARS = 300;
    private static final int MAX_FIELDS = 10_000;
    private static final int MAX_ANONYMOUS_FIELDS = 50;
    private static final String CONTENT_SECURITY_POLICY =
            "default-src 'self'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'; object-src 'none'";

    private final HttpRequest<?> request;
    private final Map<String, List<String>> fields = new LinkedHashMap<>();
    private byte[] body = {};

    protected WebExchange(HttpRequest<?> request) {
        this.request = request;
    }

    /** Always true in a controller, except on a {@link PublicRoute}. */
    public abstract boolean isSignedIn();

    /** Returns the token that each form must send back in its {@code csrf} field. */
    public abstract String csrfToken();

    public abstract Instant now();

    /** A page that says what went wrong, and what to do next. */
    public abstract MutableHttpResponse<?> errorPage(HttpStatus code, String title, String what, String next);

    public boolean isReadOnly() {
        return request.getMethod() == HttpMethod.GET || request.getMethod() == HttpMethod.HEAD;
    }

    public boolean isPublicRoute() {
        return RouteAttributes.getRouteInfo(request)
                .filter(route -> route.getAnnotationMetadata().hasAnnotation(PublicRoute.class))
                .isPresent();
    }

    /** Whether this is a cross-site form submission. Browsers report that; other clients have no cookies to abuse. */
    public boolean isCrossSite() {
        if (isReadOnly()) {
            return false;
        }
        String site = request.getHeaders().get("Sec-Fetch-Site");
        if (site != null) {
            return !site.equals("same-origin") && !site.equals("none");
        }
        String origin = request.getHeaders().get("Origin");
        return origin != null
                && !origin.equals("https://" + request.getHeaders().get("Host"));
    }

    public HttpResponse<?> rejectCrossSite() {
        return errorPage(
                HttpStatus.FORBIDDEN,
                "Nothing was done",
                "This form was submitted from another website.",
                "Open this site yourself, and do it there.");
    }

    /** Marks the connection as authenticated for this user, so that anonymous floods cannot evict it. */
    public void markAuthenticated(String user) {
        if (request instanceof NettyHttpRequest<?> netty) {
            BrowserConnectionLimiter.markAuthenticated(
                    netty.getChannelHandlerContext().channel(), user);
        }
    }

    /** The response for a request without a session; empty if it may proceed. */
    public Optional<HttpResponse<?>> checkAnonymousAccess() {
        if (!isPublicRoute()) {
            return Optional.of(redirect(PageLinks.to("/login", "back", isReadOnly() ? pathAndQuery() : null)));
        }
        return request.getContentLength() > RequestBodyLimiter.SMALL_BODY_BYTES
                ? Optional.of(HttpResponse.status(HttpStatus.REQUEST_ENTITY_TOO_LARGE))
                : Optional.empty();
    }

    /** Returns a 403 response if the form lacks its session's CSRF token; otherwise empty. */
    public Optional<HttpResponse<?>> checkCsrfToken() {
        return MessageDigest.isEqual(
                        csrfToken().getBytes(StandardCharsets.UTF_8),
                        field("csrf").getBytes(StandardCharsets.UTF_8))
                ? Optional.empty()
                : Optional.of(errorPage(
                        HttpStatus.FORBIDDEN,
                        "Nothing was done",
                        "This form belongs to another session.",
                        "Go back, load the page again, and repeat it."));
    }

    public static void addSecurityHeaders(MutableHttpResponse<?> response) {
        response.header("Content-Security-Policy", CONTENT_SECURITY_POLICY)
                .header("X-Content-Type-Options", "nosniff")
                .header("Referrer-Policy", "same-origin")
                .header("Cross-Origin-Resource-Policy", "same-origin");
        if (!response.getHeaders().contains("Cache-Control")) {
            response.header("Cache-Control", "no-store");
        }
    }

    /** Stores the body and parses the query and form fields. */
    public void parseBody(byte[] content) {
        body = content;
        parseFields(Objects.requireNonNullElse(request.getUri().getRawQuery(), ""));
        if (String.valueOf(request.getHeaders().get("Content-Type"))
                .startsWith(MediaType.APPLICATION_FORM_URLENCODED)) {
            parseFields(new String(content, StandardCharsets.UTF_8));
        }
    }

    private void parseFields(String text) {
        int maxFields = isSignedIn() ? MAX_FIELDS : MAX_ANONYMOUS_FIELDS;
        if (text.chars().filter(c -> c == '&').count() >= maxFields) {
            throw ApiException.usage(
                    "The form has more than " + maxFields + " fields.", "Choose fewer things at once.");
        }
        try {
            fields.putAll(new QueryStringDecoder(text, StandardCharsets.UTF_8, false, MAX_FIELDS, true).parameters());
        } catch (IllegalArgumentException e) {
            throw ApiException.usage("The form is invalid.", "Reload the page.");
        }
    }

    public HttpRequest<?> httpRequest() {
        return request;
    }

    /** Returns the raw request body, which callers must not modify. */
    public byte[] body() {
        return body;
    }

    public String pathAndQuery() {
        URI uri = request.getUri();
        return uri.getRawPath() + (uri.getRawQuery() == null ? "" : "?" + uri.getRawQuery());
    }

    /** Returns a form or query field's first value, untrimmed; an empty string if it is absent. */
    public String field(String name) {
        return fields(name).stream().findFirst().orElse("");
    }

    /** All values of a field. */
    public List<String> fields(String name) {
        return fields.getOrDefault(name, List.of());
    }

    /** Whether this is an open page's automatic refresh rather than a user action. */
    public boolean isRefresh() {
        return request.getHeaders().contains("Holdfast-Refresh");
    }

    /** Returns the message left by {@link #redirectWithToast}, or an empty string. */
    public String toast() {
        try {
            return isRefresh()
                    ? ""
                    : request.getCookies()
                            .findCookie(TOAST_COOKIE)
                            .map(c -> URLDecoder.decode(c.getValue(), StandardCharsets.UTF_8))
                            .orElse("");
        } catch (IllegalArgumentException e) {
            return "";
        }
    }

    /** Renders a full page, and clears the toast cookie once its message is shown. */
    protected MutableHttpResponse<?> html(PageBuffer.Rendering page) {
        MutableHttpResponse<?> response =
                HttpResponse.ok(PageBuffer.render(page)).contentType("text/html; charset=utf-8");
        return toast().isEmpty() ? response : response.cookie(toastCookie("", 0));
    }

    /** Redirects to a page of this server, or to the home page if the path leads elsewhere. */
    public MutableHttpResponse<?> redirect(String path) {
        return request.getHeaders().contains("HX-Request")
                ? HttpResponse.ok().header("HX-Redirect", PageLinks.safeLocalPath(path))
                : HttpResponse.status(HttpStatus.SEE_OTHER).header("Location", PageLinks.safeLocalPath(path));
    }

    public MutableHttpResponse<?> redirectWithToast(String path, String toast) {
        String brief = toast.length() > MAX_TOAST_CHARS ? toast.substring(0, MAX_TOAST_CHARS) + "…" : toast;
        return redirect(path).cookie(toastCookie(URLEncoder.encode(brief, StandardCharsets.UTF_8), 60));
    }

    private static Cookie toastCookie(String value, int seconds) {
        return Cookie.of(TOAST_COOKIE, value)
                .path("/")
                .secure(true)
                .httpOnly(true)
                .sameSite(SameSite.Strict)
                .maxAge(seconds);
    }
}
