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
    private static final String TOAST = "__Host-toast";
    private static final int MAX_TOAST = 300;
    private static final int MAX_FIELDS = 10_000;
    private static final int STRANGERS_FIELDS = 50;
    private static final String POLICY =
            "default-src 'self'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'; object-src 'none'";

    private final HttpRequest<?> request;
    private final Map<String, List<String>> fields = new LinkedHashMap<>();
    private byte[] body = {};

    /** Of a request whose body has not been read. */
    protected WebExchange(HttpRequest<?> request) {
        this.request = request;
    }

    /** False on {@link PublicRoute} routes alone. */
    public abstract boolean isSignedIn();

    /** What each form sends back in its field {@code csrf}. */
    public abstract String csrf();

    /** The server's time. */
    public abstract Instant now();

    /** A page that says what went wrong, and what to do next. */
    public abstract MutableHttpResponse<?> problem(
            HttpStatus code, String title, String what, String next);

    // ---------------------------------------------------------------- whether it may count

    /** Whether it asks for a page, and changes nothing. */
    public boolean reads() {
        return request.getMethod() == HttpMethod.GET || request.getMethod() == HttpMethod.HEAD;
    }

    /** Whether its route needs no session. */
    public boolean isOpen() {
        return RouteAttributes.getRouteInfo(request)
                .filter(route -> route.getAnnotationMetadata().hasAnnotation(PublicRoute.class))
                .isPresent();
    }

    /** Whether this is a cross-site form submission. Browsers report that; other clients have no cookies to abuse. */
    public boolean isForged() {
        if (reads()) {
            return false;
        }
        String site = request.getHeaders().get("Sec-Fetch-Site");
        if (site != null) {
            return !site.equals("same-origin") && !site.equals("none");
        }
        String origin = request.getHeaders().get("Origin");
        return origin != null && !origin.equals("https://" + request.getHeaders().get("Host"));
    }

    /** The answer to such a form. */
    public HttpResponse<?> refuseForged() {
        return problem(
                HttpStatus.FORBIDDEN,
                "Nothing was done",
                "This form was submitted from another website.",
                "Open this site yourself, and do it there.");
    }

    /** Marks the connection as authenticated for this user, so that anonymous floods cannot evict it. */
    public void welcome(String who) {
        if (request instanceof NettyHttpRequest<?> netty) {
            BrowserConnectionLimiter.welcome(netty.getChannelHandlerContext().channel(), who);
        }
    }

    /** The response for a request without a session; empty if it may proceed. */
    public Optional<HttpResponse<?>> stopStranger() {
        if (!isOpen()) {
            return Optional.of(go(PageLinks.to("/login", "back", reads() ? address() : null)));
        }
        return request.getContentLength() > RequestBodyLimiter.SMALL
                ? Optional.of(HttpResponse.status(HttpStatus.REQUEST_ENTITY_TOO_LARGE))
                : Optional.empty();
    }

    /** The refusal of a form that lacks the token of its session; empty when it has it. */
    public Optional<HttpResponse<?>> stopWithoutToken() {
        return MessageDigest.isEqual(
                        csrf().getBytes(StandardCharsets.UTF_8),
                        field("csrf").getBytes(StandardCharsets.UTF_8))
                ? Optional.empty()
                : Optional.of(
                        problem(
                                HttpStatus.FORBIDDEN,
                                "Nothing was done",
                                "This form belongs to another session.",
                                "Go back, load the page again, and repeat it."));
    }

    /** Adds the headers that every response has. */
    public static void seal(MutableHttpResponse<?> response) {
        response.header("Content-Security-Policy", POLICY)
                .header("X-Content-Type-Options", "nosniff")
                .header("Referrer-Policy", "same-origin")
                .header("Cross-Origin-Resource-Policy", "same-origin");
        if (!response.getHeaders().contains("Cache-Control")) {
            response.header("Cache-Control", "no-store");
        }
    }

    // ---------------------------------------------------------------- what was sent

    /** Takes the body, and reads the fields of query and form. */
    public void read(byte[] sent) {
        body = sent;
        decode(Objects.requireNonNullElse(request.getUri().getRawQuery(), ""));
        if (String.valueOf(request.getHeaders().get("Content-Type"))
                .startsWith(MediaType.APPLICATION_FORM_URLENCODED)) {
            decode(new String(sent, StandardCharsets.UTF_8));
        }
    }

    private void decode(String text) {
        int most = isSignedIn() ? MAX_FIELDS : STRANGERS_FIELDS;
        if (text.chars().filter(c -> c == '&').count() >= most) {
            throw new ApiException(
                    ApiException.Kind.USAGE,
                    "The form has more than " + most + " fields.",
                    "Choose fewer things at once.");
        }
        try {
            fields.putAll(
                    new QueryStringDecoder(text, StandardCharsets.UTF_8, false, MAX_FIELDS, true)
                            .parameters());
        } catch (IllegalArgumentException e) {
            throw new ApiException(
                    ApiException.Kind.USAGE, "The form is invalid.", "Reload the page.");
        }
    }

    /** The request itself. */
    public HttpRequest<?> request() {
        return request;
    }

    /** What was sent with it; not to be changed. */
    public byte[] body() {
        return body;
    }

    /** Path and query, as they were asked for. */
    public String address() {
        URI uri = request.getUri();
        return uri.getRawPath() + (uri.getRawQuery() == null ? "" : "?" + uri.getRawQuery());
    }

    /** A field of the form, or else of the query, as it was typed; empty where there is none. */
    public String field(String name) {
        return fields(name).stream().findFirst().orElse("");
    }

    /** All values of a field. */
    public List<String> fields(String name) {
        return fields.getOrDefault(name, List.of());
    }

    /** Whether an open page asks for its live parts, and nobody has clicked. */
    public boolean isRefresh() {
        return request.getHeaders().contains("Holdfast-Refresh");
    }

    /** What {@link #done} has said on the way here; else empty. */
    public String toast() {
        try {
            return isRefresh()
                    ? ""
                    : request.getCookies()
                            .findCookie(TOAST)
                            .map(c -> URLDecoder.decode(c.getValue(), StandardCharsets.UTF_8))
                            .orElse("");
        } catch (IllegalArgumentException e) {
            return "";
        }
    }

    // ---------------------------------------------------------------- answers

    /** A whole page, which has shown its toast. */
    protected MutableHttpResponse<?> html(PageBuffer.Rendering page) {
        MutableHttpResponse<?> answer =
                HttpResponse.ok(PageBuffer.of(page)).contentType("text/html; charset=utf-8");
        return toast().isEmpty() ? answer : answer.cookie(toastCookie("", 0));
    }

    /** Redirects to a page of this server, or to the home page if the path leads elsewhere. */
    public MutableHttpResponse<?> go(String path) {
        return request.getHeaders().contains("HX-Request")
                ? HttpResponse.ok().header("HX-Redirect", PageLinks.local(path))
                : HttpResponse.status(HttpStatus.SEE_OTHER)
                        .header("Location", PageLinks.local(path));
    }

    /** Redirects after a success, and shows a toast on the next page. */
    public MutableHttpResponse<?> done(String path, String toast) {
        String brief = toast.length() > MAX_TOAST ? toast.substring(0, MAX_TOAST) + "…" : toast;
        return go(path).cookie(toastCookie(URLEncoder.encode(brief, StandardCharsets.UTF_8), 60));
    }

    private static Cookie toastCookie(String value, int seconds) {
        return Cookie.of(TOAST, value)
                .path("/")
                .secure(true)
                .httpOnly(true)
                .sameSite(SameSite.Strict)
                .maxAge(seconds);
    }
}
