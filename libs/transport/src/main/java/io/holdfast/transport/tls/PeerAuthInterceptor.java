package io.holdfast.transport.tls;

import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ForwardingServerCall;
import io.grpc.ForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerTransportFilter;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.holdfast.agent.proto.v1.ErrorDetail;
import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.transport.wire.RpcErrors;
import java.net.SocketAddress;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Puts the caller's {@link PeerIdentity} into {@link PeerIdentity#CURRENT}, and refuses callers that
 * have none, whose certificate is not valid at the time of the call or revoked, or whose role does not fit
 * the service. Chains are verified once for each connection, revocations looked up for each message: a long
 * call of a peer that is revoked ends with the next one, or with anybody's next call. One agent has at most
 * {@value #MAX_CALLS_PER_AGENT} calls open at a time, on all its connections.
 */
final class PeerAuthInterceptor implements ServerInterceptor {
    private static final Logger log = LoggerFactory.getLogger(PeerAuthInterceptor.class);
    private static final RefusalLogger REFUSAL_LOG = new RefusalLogger(log, System::nanoTime);
    private static final Attributes.Key<AuthResult> VERIFICATION_KEY = Attributes.Key.create("holdfast-judged-peer");

    /** Gives a handler its server's alarm sink. */
    static final Context.Key<SecurityAlarmSink> ALARMS = Context.keyWithDefault("holdfast-alarms", (_, _, _) -> {});

    static final int MAX_CALLS_PER_AGENT = 32;

    private final TlsMaterial tls;
    private final Map<String, Set<String>> rolesByService;
    private final SecurityAlarmSink alarms;
    private final Map<PeerIdentity, Integer> callCountsByAgent = new ConcurrentHashMap<>();
    private final Set<Watched<?, ?>> openAgentCalls = ConcurrentHashMap.newKeySet();
    private volatile long checkedRevocationVersion;

    PeerAuthInterceptor(TlsMaterial tls, Map<String, Set<String>> rolesByService, SecurityAlarmSink alarms) {
        this.alarms = alarms;
        this.tls = tls;
        this.rolesByService = Map.copyOf(rolesByService);
    }

    /** The result of verifying a connection's certificates: the peer, or the reason for refusal. */
    private record AuthResult(PeerVerifier.@Nullable Verified peer, String refusal) {}

    /** Returns a filter that verifies the certificates of each new connection. */
    static ServerTransportFilter verifyingFilter(TlsMaterial tls, EnrolledKeys enrolled) {
        return new ServerTransportFilter() {
            @Override
            public Attributes transportReady(Attributes transport) {
                AuthResult result = verifySession(tls, enrolled, transport.get(Grpc.TRANSPORT_ATTR_SSL_SESSION));
                SocketAddress from = transport.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
                if (result.peer() == null) {
                    REFUSAL_LOG.warn("Connection from " + from + ": " + result.refusal());
                } else {
                    log.debug("Connection from {}: {}", from, result.peer().identity());
                }
                return transport.toBuilder().set(VERIFICATION_KEY, result).build();
            }
        };
    }

    /** Whether the peer of a new connection may call anything: its certificate is valid now, and not revoked. */
    static boolean isAllowed(TlsMaterial tls, EnrolledKeys enrolled, SSLSession session) {
        AuthResult result = verifySession(tls, enrolled, session);
        if (result.peer() == null) {
            return false;
        }
        try {
            result.peer().requireValidAt(tls.clock().instant());
            result.peer().requireNotRevoked(tls.revocations());
            return true;
        } catch (CertificateException e) {
            return false;
        }
    }

    /** Whether an admitted peer's certificate has since been revoked. */
    static boolean isRevoked(TlsMaterial tls, EnrolledKeys enrolled, SSLSession session) {
        AuthResult result = verifySession(tls, enrolled, session);
        try {
            if (result.peer() != null) {
                result.peer().requireNotRevoked(tls.revocations());
            }
            return false;
        } catch (CertificateException e) {
            return true;
        }
    }

    private static AuthResult verifySession(TlsMaterial tls, EnrolledKeys enrolled, @Nullable SSLSession session) {
        if (session == null) {
            return new AuthResult(null, "Refused a connection without TLS");
        }
        try {
            List<X509Certificate> chain = new ArrayList<>();
            for (Certificate certificate : session.getPeerCertificates()) {
                chain.add((X509Certificate) certificate);
            }
            PeerVerifier.Verified peer =
                    tls.verifier().verify(chain, tls.clock().instant());
            return new AuthResult(
                    enrolled.since(peer.identity(), chain.getFirst().getPublicKey())
                            .map(peer::byKeyEnrolledAt)
                            .orElse(peer),
                    "");
        } catch (SSLPeerUnverifiedException e) {
            return new AuthResult(null, "Refused a peer without certificate");
        } catch (CertificateException e) {
            return new AuthResult(null, String.valueOf(e.getMessage()));
        }
    }

    @Override
    public <A, B> ServerCall.Listener<A> interceptCall(
            ServerCall<A, B> call, Metadata headers, ServerCallHandler<A, B> next) {
        closeRevokedCalls();
        PeerVerifier.Verified peer;
        try {
            peer = admit(call);
        } catch (StatusRuntimeException e) {
            REFUSAL_LOG.warn(call.getMethodDescriptor().getFullMethodName()
                    + " from "
                    + call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR)
                    + ": "
                    + e.getStatus().getDescription());
            call.close(e.getStatus(), e.getTrailers() == null ? new Metadata() : e.getTrailers());
            return new ServerCall.Listener<>() {};
        }
        Watched<A, B> watched = new Watched<>(call, peer, tls, this::onCallEnded);
        if (peer.identity().role().equals(PeerIdentity.AGENT_ROLE)) {
            openAgentCalls.add(watched);
        }
        try {
            return watched.wrapListener(Contexts.interceptCall(
                    Context.current().withValues(PeerIdentity.CURRENT, peer.identity(), ALARMS, alarms),
                    watched,
                    headers,
                    next));
        } catch (RuntimeException e) {
            onCallEnded(watched);
            throw e;
        }
    }

    /** Closes the calls of newly revoked agents, which could otherwise stay open by never completing a message. */
    private void closeRevokedCalls() {
        long now = tls.revocations().version();
        if (checkedRevocationVersion != now) {
            checkedRevocationVersion = now;
            openAgentCalls.forEach(Watched::closeIfRevoked);
        }
    }

    private void onCallEnded(Watched<?, ?> call) {
        openAgentCalls.remove(call);
        releaseCallSlot(call.peer.identity());
    }

    /**
     * Counts an agent's call.
     *
     * @throws StatusRuntimeException UNAVAILABLE if the agent has too many open
     */
    private void acquireCallSlot(PeerIdentity peer) {
        if (!peer.role().equals(PeerIdentity.AGENT_ROLE)) {
            return;
        }
        int open = callCountsByAgent.merge(peer, 1, Integer::sum);
        if (open > MAX_CALLS_PER_AGENT) {
            releaseCallSlot(peer);
            throw RpcErrors.unavailable(
                    "Agent %s has %s calls open, which is its limit".formatted(peer.id(), MAX_CALLS_PER_AGENT),
                    "Try again when others have ended");
        }
    }

    private void releaseCallSlot(PeerIdentity peer) {
        callCountsByAgent.computeIfPresent(peer, (_, open) -> open > 1 ? open - 1 : null);
    }

    /** A call that ends when its peer is revoked. Its methods may be called from any thread. */
    private static final class Watched<A, B> extends ForwardingServerCall.SimpleForwardingServerCall<A, B> {
        private final PeerVerifier.Verified peer;
        private final TlsMaterial tls;
        private final Consumer<Watched<?, ?>> onEnd;
        private long checkedVersion;
        private @Nullable StatusRuntimeException refused;
        private boolean closed;

        /** @param onEnd run once, when the call completes or is cancelled */
        Watched(ServerCall<A, B> call, PeerVerifier.Verified peer, TlsMaterial tls, Consumer<Watched<?, ?>> onEnd) {
            super(call);
            this.onEnd = onEnd;
            this.peer = peer;
            this.tls = tls;
            this.checkedVersion = tls.revocations().version();
        }

        /** Closes the call if its peer has been revoked, and returns the refusal; otherwise returns null. */
        private synchronized @Nullable StatusRuntimeException closeIfRevoked() {
            if (refused != null) {
                return refused;
            }
            long now = tls.revocations().version();
            if (now == checkedVersion) {
                return null;
            }
            try {
                peer.requireNotRevoked(tls.revocations());
                checkedVersion = now;
                return null;
            } catch (CertificateException e) {
                StatusRuntimeException refusal = unauthorized(String.valueOf(e.getMessage()));
                refused = refusal;
                REFUSAL_LOG.warn(getMethodDescriptor().getFullMethodName() + " ends: " + e.getMessage());
                closeWith(refusal);
                return refusal;
            }
        }

        void closeWith(StatusRuntimeException refusal) {
            Metadata trailers = refusal.getTrailers();
            close(refusal.getStatus(), trailers == null ? new Metadata() : trailers);
        }

        @Override
        public synchronized void sendHeaders(Metadata headers) {
            if (!closed) {
                super.sendHeaders(headers);
            }
        }

        @Override
        public synchronized void sendMessage(B message) {
            StatusRuntimeException refusal = closeIfRevoked();
            if (refusal != null) {
                throw refusal;
            }
            super.sendMessage(message);
        }

        @Override
        public synchronized void close(Status status, Metadata trailers) {
            if (!closed) {
                closed = true;
                super.close(status, trailers);
            }
        }

        /**
         * Wraps an Error, such as running out of direct memory. After one, gRPC may never report the call's end, leaking its
         * slots.
         */
        private static void runWrappingErrors(Runnable event) {
            try {
                event.run();
            } catch (Error e) {
                throw new IllegalStateException(e);
            }
        }

        ServerCall.Listener<A> wrapListener(ServerCall.Listener<A> listener) {
            return new ForwardingServerCallListener.SimpleForwardingServerCallListener<>(listener) {
                private boolean aborted;

                @Override
                public void onMessage(A message) {
                    if (aborted) {
                        return;
                    }
                    if (closeIfRevoked() != null) {
                        aborted = true;
                        super.onCancel();
                        return;
                    }
                    runWrappingErrors(() -> super.onMessage(message));
                }

                @Override
                public void onHalfClose() {
                    if (!aborted) {
                        runWrappingErrors(super::onHalfClose);
                    }
                }

                @Override
                public void onReady() {
                    if (!aborted) {
                        runWrappingErrors(super::onReady);
                    }
                }

                @Override
                public void onCancel() {
                    onEnd.accept(Watched.this);
                    if (!aborted) {
                        super.onCancel();
                    }
                }

                @Override
                public void onComplete() {
                    onEnd.accept(Watched.this);
                    if (!aborted) {
                        super.onComplete();
                    }
                }
            };
        }
    }

    private PeerVerifier.Verified admit(ServerCall<?, ?> call) {
        AuthResult result = call.getAttributes().get(VERIFICATION_KEY);
        if (result == null || result.peer() == null) {
            throw unauthorized(result == null ? "Refused an unjudged peer" : result.refusal());
        }
        PeerVerifier.Verified verified = result.peer();
        try {
            verified.requireValidAt(tls.clock().instant());
            verified.requireNotRevoked(tls.revocations());
        } catch (CertificateException e) {
            throw unauthorized(String.valueOf(e.getMessage()));
        }
        PeerIdentity peer = verified.identity();
        String service = String.valueOf(call.getMethodDescriptor().getServiceName());
        Set<String> roles = rolesByService.getOrDefault(service, Set.of());
        if (!roles.contains(peer.role()) && peer.role().equals(PeerIdentity.REHEARSAL_ROLE)) {
            throw RpcErrors.status(
                    ErrorDetail.Code.REHEARSAL,
                    "Refused " + peer + ": service " + service + " is production's, for " + roles,
                    "A rehearsal talks to its own sandbox alone");
        }
        if (!roles.contains(peer.role())) {
            throw forbidden(peer, "Refused " + peer + ": service " + service + " is for roles " + roles, alarms);
        }
        if (peer.role().equals(PeerIdentity.OPERATOR_ROLE) && !verified.rights().isAdministrator()) {
            // The catalog and storage services cannot enforce scoped rights.
            throw unauthorized("Refused %s: of operators, service %s is for administrators".formatted(peer, service));
        }
        if (peer.role().equals(PeerIdentity.AGENT_ROLE) && !tls.revocations().isCurrent()) {
            throw RpcErrors.unavailable(
                    "%s has not read the cluster state since it started, and cannot know whether %s is revoked"
                            .formatted(tls.identity().subject(), peer.subject()),
                    "Try again in a moment");
        }
        acquireCallSlot(peer);
        return verified;
    }

    /** Returns the error for a call that the peer's role may not make. Raises an alarm for an agent, since no honest one does. */
    static StatusRuntimeException forbidden(PeerIdentity peer, String message, SecurityAlarmSink alarms) {
        if (peer.role().equals(PeerIdentity.AGENT_ROLE)) {
            alarms.raise(peer.uri(), SecurityAlarmSink.REQUEST, message);
        }
        return unauthorized(message);
    }

    private static StatusRuntimeException unauthorized(String message) {
        return RpcErrors.status(
                ErrorDetail.Code.UNAUTHORIZED, message, "Use a valid certificate of this cluster with a suitable role");
    }
}
