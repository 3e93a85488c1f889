package io.holdfast.node.rest;

import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.node.api.AllowNodes;
import io.holdfast.node.api.AllowOwners;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.Origin;
import io.holdfast.node.api.PortalApi;
import io.holdfast.node.api.RestRoute;
import io.holdfast.node.client.Identity;
import io.holdfast.node.client.SignedRequest;
import io.holdfast.standard.Letters;
import io.holdfast.standard.Rights;
import io.holdfast.transport.tls.CertifiedRights;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.web.http.RequestBodyLimiter;
import io.micronaut.core.annotation.Order;
import io.micronaut.http.HttpHeaders;
import io.micronaut.http.HttpMethod;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.annotation.Body;
import io.micronaut.http.annotation.RequestFilter;
import io.micronaut.http.annotation.ServerFilter;
import io.micronaut.scheduling.TaskExecutors;
import io.micronaut.scheduling.annotation.ExecuteOn;
import io.micronaut.web.router.RouteAttributes;
import java.net.URI;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates REST requests and records the caller. Operators are identified by certificate. Nodes need an operator-signed
 * request, or an {@link AllowNodes} route. Portals may sign users in, and call {@link AllowOwners} routes with a data owner's
 * session.
 */
@ServerFilter(ServerFilter.MATCH_ALL_PATTERN)
final class RestAuthFilter {
    private static final String CALLER_ATTRIBUTE = "holdfast.caller";
    private static final String BODY_ATTRIBUTE = "holdfast.body";
    private static final String PEER_ATTRIBUTE = "holdfast.peer";
    private static final String CONTEXT_ADVICE = "Use the operator context that init wrote (--context).";
    private static final byte[] EMPTY_BODY = {};

    private final RequestSignatureCheck signatureCheck;
    private final TlsMaterial tls;

    private final SecurityAlarmSink alarms;
    private final PortalSessionResolver sessionResolver;
    private final RequestBodyLimiter bodyLimiter = new RequestBodyLimiter();

    RestAuthFilter(
            RequestSignatureCheck signatureCheck,
            TlsMaterial tls,
            SecurityAlarmSink alarms,
            PortalSessionResolver sessionResolver) {
        this.sessionResolver = sessionResolver;
        this.signatureCheck = signatureCheck;
        this.tls = tls;
        this.alarms = alarms;
    }

    /** Returns the caller of an authenticated request. */
    static Caller caller(HttpRequest<?> request) {
        return request.getAttribute(CALLER_ATTRIBUTE, Caller.class)
                .orElseThrow(() -> new IllegalStateException("request passed without an identity"));
    }

    /** Returns the body of an authenticated request: the bytes that its signature, if any, was checked against. */
    static byte[] body(HttpRequest<?> request) {
        return request.getAttribute(BODY_ATTRIBUTE, byte[].class).orElseThrow();
    }

    static Origin origin(HttpRequest<?> request) {
        return Origin.of(request.getRemoteAddress(), request.getHeaders().get(Origin.HEADER));
    }

    /** Returns the name in the request's client certificate, even if the request was refused. */
    static String peerName(HttpRequest<?> request) {
        return request.getAttribute(PEER_ATTRIBUTE, PeerIdentity.class)
                .map(p -> p.role().equals(PeerIdentity.OPERATOR_ROLE) ? p.id() : p.role() + " " + p.id())
                .orElse("(nobody)");
    }

    /**
     * Rate-limits large bodies before they are buffered. Exempts nodes, which forward already checked requests, and
     * administrators.
     */
    @RequestFilter
    @Order(1)
    void limitBodySize(HttpRequest<?> request) {
        boolean lengthUnknown = request.getHeaders().contains(HttpHeaders.TRANSFER_ENCODING)
                || request.getHeaders().contains(HttpHeaders.CONTENT_ENCODING);
        long bytes = lengthUnknown ? RequestBodyLimiter.MAX_BODY_BYTES : request.getContentLength();
        if (bytes > RequestBodyLimiter.SMALL_BODY_BYTES
                && rateLimitKey(request)
                        .filter(who -> !bodyLimiter.tryAcquire(who, bytes))
                        .isPresent()) {
            throw ApiException.unavailable(
                    "You have sent this node more than %s MiB in a minute."
                            .formatted(RequestBodyLimiter.MAX_BYTES_PER_MINUTE >> 20),
                    "Try again in a minute.");
        }
    }

    /** Returns the sender's key for the body limit; empty for a node or an administrator. */
    private static Optional<String> rateLimitKey(HttpRequest<?> request) {
        try {
            X509Certificate certificate = certificate(request);
            PeerIdentity peer = PeerIdentity.from(certificate);
            boolean exempt = peer.role().equals(PeerIdentity.NODE_ROLE)
                    || peer.role().equals(PeerIdentity.OPERATOR_ROLE)
                            && CertifiedRights.ofOrNone(certificate).isAdministrator();
            return exempt ? Optional.empty() : Optional.of(peer.subject());
        } catch (CertificateException e) {
            return Optional.of("");
        }
    }

    private static X509Certificate certificate(HttpRequest<?> request) throws CertificateException {
        return request.getCertificate()
                .filter(X509Certificate.class::isInstance)
                .map(X509Certificate.class::cast)
                .orElseThrow(() -> new CertificateException("no client certificate was sent"));
    }

    @RequestFilter
    @Order(2)
    @ExecuteOn(TaskExecutors.BLOCKING)
    void authenticate(HttpRequest<?> request, @Body byte @Nullable [] body) {
        PeerIdentity peer;
        Rights rights;
        try {
            X509Certificate certificate = certificate(request);
            peer = PeerIdentity.from(certificate);
            request.setAttribute(PEER_ATTRIBUTE, peer);
            tls.revocations().check(certificate);
            rights = CertifiedRights.of(certificate);
        } catch (CertificateException e) {
            throw new Forbidden(": " + e.getMessage(), CONTEXT_ADVICE);
        }
        request.setAttribute(BODY_ATTRIBUTE, body == null ? EMPTY_BODY : body);
        try {
            request.setAttribute(CALLER_ATTRIBUTE, resolveCaller(peer, rights, request, body(request)));
        } catch (Forbidden e) {
            // An operator may just have a wrong clock or context; from any other peer, a refused
            // request is suspicious.
            if (!peer.role().equals(PeerIdentity.OPERATOR_ROLE)) {
                alarms.raise(peer.uri(), SecurityAlarmSink.REQUEST, String.valueOf(e.getMessage()));
            }
            throw e;
        }
    }

    private Caller resolveCaller(PeerIdentity peer, Rights rights, HttpRequest<?> request, byte[] body) {
        if (peer.role().equals(PeerIdentity.PORTAL_ROLE)) {
            return resolvePortalCaller(peer, request, body);
        }
        if (isPortalRoute(request)) {
            throw new Forbidden(": only a portal signs data owners in", CONTEXT_ADVICE);
        }
        boolean isNode = peer.role().equals(PeerIdentity.NODE_ROLE);
        if (!isNode && !peer.role().equals(PeerIdentity.OPERATOR_ROLE)) {
            throw new Forbidden(
                    ": the REST API is for operators and nodes, and this certificate is of %s %s"
                            .formatted(Letters.lower(peer.role()), peer.id()),
                    CONTEXT_ADVICE);
        }
        String from = request.getRemoteAddress().getHostString();
        Caller caller = readSignature(request, body)
                .map(signed -> verifySigner(peer, signed, from))
                .orElseGet(() -> isNode
                        ? new Caller(peer.role(), peer.id(), peer.id(), null, Rights.NONE, from)
                        : Caller.operator(peer.id(), rights, from));
        if (caller.isNode() && !allowsNodes(request)) {
            throw new Forbidden(
                    ": node %s may not %s %s on its own behalf"
                            .formatted(peer.id(), request.getMethodName(), request.getPath()),
                    "Send it as an operator: the holdfast command signs what it changes.");
        }
        return caller;
    }

    /**
     * Authenticates a portal's request. A change is signed here with the owner's key, and then handled like an operator's
     * request.
     */
    private Caller resolvePortalCaller(PeerIdentity portal, HttpRequest<?> request, byte[] body) {
        if (isPortalRoute(request)) {
            return new Caller(portal.role(), portal.id(), null);
        }
        if (RestRouter.routeOf(request).filter(RestRoute::allowsOwners).isEmpty()) {
            throw new Forbidden(
                    ": portal %s may not %s %s".formatted(portal.id(), request.getMethodName(), request.getPath()),
                    CONTEXT_ADVICE);
        }
        Identity owner = sessionResolver.findOwner(session(request)).orElseThrow(PortalSessionResolver::noSessionError);
        Caller caller = Caller.operator(
                owner.id(),
                CertifiedRights.ofOrNone(owner.chain().getFirst()),
                request.getRemoteAddress().getHostString());
        return request.getMethod() == HttpMethod.GET
                ? caller
                : caller.with(signatureCheck.sign(owner, request.getMethodName(), pathWithQuery(request), body));
    }

    private static boolean isPortalRoute(HttpRequest<?> request) {
        return RestRouter.routeOf(request).filter(RestRoute::isForPortals).isPresent();
    }

    /** Returns the owner session that a portal has sent; empty without one. */
    static String session(HttpRequest<?> request) {
        return Objects.requireNonNullElse(request.getHeaders().get(PortalApi.SESSION), "");
    }

    private static String pathWithQuery(HttpRequest<?> request) {
        URI uri = request.getUri();
        return uri.getRawQuery() == null ? uri.getRawPath() : uri.getRawPath() + "?" + uri.getRawQuery();
    }

    private static Optional<SignedRequest> readSignature(HttpRequest<?> request, byte[] body) {
        return SignedRequest.read(
                request.getMethodName(),
                pathWithQuery(request),
                body,
                name -> request.getHeaders().get(name));
    }

    private Caller verifySigner(PeerIdentity peer, SignedRequest request, String from) {
        PeerIdentity signer = signatureCheck.verify(request);
        boolean forwarded = peer.role().equals(PeerIdentity.NODE_ROLE);
        if (!forwarded && !peer.equals(signer)) {
            throw new Forbidden(
                    " " + request + ": " + signer + " signed it, and " + peer + " sends it.",
                    "Operators may only send requests that they signed themselves.");
        }
        return new Caller(
                signer.role(),
                signer.id(),
                forwarded ? peer.id() : null,
                request,
                CertifiedRights.ofOrNone(request.chain().getFirst()),
                from);
    }

    /** Also true for an unknown route, so that every caller gets a 404. */
    private static boolean allowsNodes(HttpRequest<?> request) {
        return RouteAttributes.getRouteInfo(request).isEmpty()
                || RestRouter.routeOf(request).filter(RestRoute::allowsNodes).isPresent();
    }
}
