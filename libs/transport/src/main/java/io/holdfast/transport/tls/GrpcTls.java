package io.holdfast.transport.tls;

import com.google.common.util.concurrent.Uninterruptibles;
import io.grpc.Attributes;
import io.grpc.BindableService;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.Codec;
import io.grpc.ConnectivityState;
import io.grpc.DecompressorRegistry;
import io.grpc.ForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Grpc;
import io.grpc.HandlerRegistry;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerInterceptors;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.grpc.netty.InternalNettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiator.ProtocolNegotiator;
import io.grpc.netty.shaded.io.grpc.netty.InternalProtocolNegotiators;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.ClientAuth;
import io.grpc.netty.shaded.io.netty.handler.ssl.OpenSsl;
import io.grpc.netty.shaded.io.netty.handler.ssl.OpenSslCertificateException;
import io.grpc.netty.shaded.io.netty.handler.ssl.OpenSslContextOption;
import io.grpc.netty.shaded.io.netty.handler.ssl.OpenSslSessionContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslProvider;
import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.standard.Endpoint;
import io.holdfast.transport.wire.CallDeliveryTracker;
import io.holdfast.transport.wire.WireCodec;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * gRPC over mutual TLS 1.3 (BoringSSL where it is available, else the JDK). Messages are at most 8
 * MiB; a node notices a silent peer within 15 s, an agent within 30 s, and a server within 50 s.
 */
public final class GrpcTls {
    public static final long HANDSHAKE_TIMEOUT_SECONDS = 10;

    /**
     * The flow-control window of a stream. Only storage connections let gRPC's estimator grow it, since the estimator follows
     * every message with a ping that wakes both ends.
     */
    private static final int WINDOW_BYTES = 4 << 20;

    /** The idle time after which a client pings, while it has a call open. */
    private static final long KEEPALIVE_SECONDS = 10;

    /** The idle time after which a server pings, even without calls. It only needs to free a vanished client's resources. */
    private static final long SERVER_KEEPALIVE_SECONDS = 30;

    private static final long KEEPALIVE_TIMEOUT_SECONDS = 5;

    /** For agents and servers: a lost connection fails a backup of hours, and a busy machine may stand still for seconds. */
    private static final long LONG_KEEPALIVE_TIMEOUT_SECONDS = 20;

    /** Longer than the server's, so that an idle laptop answers pings and sends none. */
    private static final long DIAL_IN_KEEPALIVE_SECONDS = 40;

    private static final long IDLE_SECONDS = 60;

    /** A leader calls thousands of agents in a row, and an open connection takes tens of kilobytes. */
    private static final long AGENT_IDLE_SECONDS = 10;

    private static final int MAX_CALLS_PER_CONNECTION = 1024;

    /** A peer that cancels more calls than this on one connection within {@link #RESET_WINDOW_SECONDS} is disconnected. */
    public static final int MAX_RESETS = 1000;

    public static final int RESET_WINDOW_SECONDS = 10;

    /** The limit on a call's headers. Legitimate calls use a few hundred bytes. */
    public static final int MAX_HEADER_BYTES = 8 << 10;

    /** The lowest limit that BoringSSL accepts. Parsing a handshake message can take memory quadratic in its size. */
    public static final int MAX_HANDSHAKE_MESSAGE_BYTES = 16 << 10;

    /** Disables compression: chunks are already compressed, and 8 KiB from an attacker could expand to 8 MiB. */
    private static final DecompressorRegistry UNCOMPRESSED =
            DecompressorRegistry.emptyInstance().with(Codec.Identity.NONE, false);

    private static final long RECONNECT_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY, which becomes the alert unknown_ca. */
    private static final int ISSUER_UNKNOWN = 20;

    static {
        GrpcLogBridge.install();
    }

    private GrpcTls() {}

    /** Builds an unstarted server that restricts each service to its roles. Handlers run on virtual threads and may block. */
    static Server server(
            List<InetSocketAddress> addresses,
            TlsMaterial tls,
            Map<BindableService, Set<String>> services,
            EnrolledKeys enrolled,
            SecurityAlarmSink alarms) {
        SslContextBuilder ssl = SslContextBuilder.forServer(tls.keyManager())
                .trustManager(tls.clusterTrustManager(GrpcTls::unknownAuthority))
                .clientAuth(ClientAuth.REQUIRE);
        Set<String> callers = new HashSet<>();
        services.values().forEach(callers::addAll);
        if (!OpenSsl.isAvailable() && callers.contains(PeerIdentity.AGENT_ROLE)) {
            LoggerFactory.getLogger(GrpcTls.class)
                    .warn(
                            "BoringSSL does not load ({}). With the JDK's TLS in its place, a"
                                    + " compromised agent can slow this process at {}. Let programs run from {}",
                            String.valueOf(OpenSsl.unavailabilityCause()),
                            addresses,
                            System.getProperty("java.io.tmpdir"));
        }
        ProtocolNegotiator negotiator = BoundedTlsNegotiator.forServer(
                build(ssl),
                new BoundedTlsNegotiator.PeerCheck() {
                    @Override
                    public boolean isAllowed(SSLSession session) {
                        return PeerAuthInterceptor.isAllowed(tls, enrolled, session);
                    }

                    @Override
                    public boolean isRevoked(SSLSession session) {
                        return PeerAuthInterceptor.isRevoked(tls, enrolled, session);
                    }

                    @Override
                    public long revocationVersion() {
                        return tls.revocations().version();
                    }
                },
                callers);
        NettyServerBuilder builder = ServerEventLoops.configure(
                        NettyServerBuilder.forAddress(addresses.get(0)), callers.contains(PeerIdentity.AGENT_ROLE))
                .protocolNegotiator(negotiator)
                .executor(Executors.newThreadPerTaskExecutor(
                        Thread.ofVirtual().name("grpc-", 0).factory()))
                .handshakeTimeout(HANDSHAKE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .maxInboundMessageSize(WireCodec.MAX_MESSAGE_BYTES)
                .flowControlWindow(WINDOW_BYTES)
                .maxConcurrentCallsPerConnection(MAX_CALLS_PER_CONNECTION)
                .maxRstFramesPerWindow(MAX_RESETS, RESET_WINDOW_SECONDS)
                .maxInboundMetadataSize(MAX_HEADER_BYTES)
                .decompressorRegistry(UNCOMPRESSED)
                .keepAliveTime(SERVER_KEEPALIVE_SECONDS, TimeUnit.SECONDS)
                .keepAliveTimeout(LONG_KEEPALIVE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .permitKeepAliveTime(KEEPALIVE_SECONDS / 2, TimeUnit.SECONDS)
                .permitKeepAliveWithoutCalls(true)
                .fallbackHandlerRegistry(new UnknownMethods())
                .addTransportFilter(PeerAuthInterceptor.verifyingFilter(tls, enrolled));
        if (callers.contains(PeerIdentity.STORAGE_ROLE)) {
            builder.initialFlowControlWindow(WINDOW_BYTES).protocolNegotiator(LargeFrames.addTo(negotiator));
        }
        for (InetSocketAddress address : addresses.subList(1, addresses.size())) {
            builder.addListenAddress(address);
        }
        Map<String, Set<String>> roles = new HashMap<>();
        Map<ServerServiceDefinition, Set<String>> definitions = new HashMap<>();
        services.forEach((service, expected) -> definitions.put(
                expected.contains(PeerIdentity.AGENT_ROLE)
                        ? BoundedMessageParser.withBoundedRequests(service.bindService())
                        : service.bindService(),
                expected));
        definitions.forEach((definition, expected) ->
                roles.put(definition.getServiceDescriptor().getName(), expected));
        PeerAuthInterceptor interceptor = new PeerAuthInterceptor(tls, roles, alarms);
        definitions
                .keySet()
                .forEach(definition -> builder.addService(ServerInterceptors.intercept(definition, interceptor)));
        return builder.build();
    }

    /**
     * Returns a channel to a peer of this cluster with one of {@code expectedRoles}. The caller must shut it down.
     *
     * <p>It connects on the first call. While the peer is unreachable, calls fail at once as Unavailable and trigger a
     * reconnect, at most four times a second. It goes idle after {@value #IDLE_SECONDS} s without calls ({@value
     * #AGENT_IDLE_SECONDS} s for an agent), and reconnects on the next call after a certificate renewal or any revocation.
     */
    public static ManagedChannel channel(Endpoint endpoint, TlsMaterial tls, Set<String> expectedRoles) {
        return channel(endpoint, tls, tls.trustManager(expectedRoles), expectedRoles);
    }

    /**
     * Returns a channel that accepts only the peer with this role and id.
     *
     * @param alarms notified when a different peer responds
     */
    public static ManagedChannel channel(
            Endpoint endpoint, TlsMaterial tls, String role, String id, SecurityAlarmSink alarms) {
        return channel(endpoint, tls, role, id, Optional.empty(), alarms);
    }

    /** Returns a channel to the peer with this role and id, unless it is another agent than the expected one. */
    public static ManagedChannel channel(
            Endpoint endpoint,
            TlsMaterial tls,
            String role,
            String id,
            Optional<ExpectedAgent> agent,
            SecurityAlarmSink alarms) {
        return channel(endpoint, tls, tls.trustManager(role, (_, _) -> Optional.of(id), agent, alarms), Set.of(role));
    }

    /** Returns a channel to the agent with this key, regardless of its certificate. Used to renew an expired certificate. */
    public static ManagedChannel channel(Endpoint endpoint, TlsMaterial tls, PublicKey expected) {
        return channel(endpoint, tls, tls.trustManager(expected), Set.of(PeerIdentity.AGENT_ROLE));
    }

    private static ManagedChannel channel(
            Endpoint endpoint, TlsMaterial tls, X509ExtendedTrustManager trust, Set<String> roles) {
        return roles.contains(PeerIdentity.STORAGE_ROLE)
                ? new MultiConnectionChannel(() -> connection(endpoint, tls, trust, roles, KEEPALIVE_SECONDS))
                : connection(endpoint, tls, trust, roles, KEEPALIVE_SECONDS);
    }

    /** A roaming agent's channel to a node, on which a call stays open for days. */
    public static ManagedChannel dialIn(Endpoint node, TlsMaterial tls) {
        Set<String> roles = Set.of(PeerIdentity.NODE_ROLE);
        return connection(node, tls, tls.trustManager(roles), roles, DIAL_IN_KEEPALIVE_SECONDS);
    }

    private static ManagedChannel connection(
            Endpoint endpoint,
            TlsMaterial tls,
            X509ExtendedTrustManager trust,
            Set<String> roles,
            long keepaliveSeconds) {
        boolean agent = roles.contains(PeerIdentity.AGENT_ROLE);
        SslContextBuilder ssl =
                SslContextBuilder.forClient().keyManager(tls.keyManager()).trustManager(trust);
        Reconnecting reconnecting = new Reconnecting(tls);
        SslContext context = withoutResumption(build(ssl));
        NettyChannelBuilder builder = NettyChannelBuilder.forAddress(endpoint.host(), endpoint.requirePort())
                .sslContext(context)
                .flowControlWindow(WINDOW_BYTES);
        if (roles.contains(PeerIdentity.STORAGE_ROLE)) {
            builder.initialFlowControlWindow(WINDOW_BYTES);
            InternalNettyChannelBuilder.setProtocolNegotiatorFactory(
                    builder, () -> LargeFrames.addTo(InternalProtocolNegotiators.tls(context, null, null)));
        }
        if (agent) {
            tls.agentProxy().ifPresent(builder::proxyDetector);
            InternalNettyChannelBuilder.setProtocolNegotiatorFactory(
                    builder, () -> BoundedTlsNegotiator.forAgentClient("the agent at " + endpoint, context));
        }
        ManagedChannel channel = builder.decompressorRegistry(UNCOMPRESSED)
                .maxInboundMessageSize(WireCodec.MAX_MESSAGE_BYTES)
                .keepAliveTime(keepaliveSeconds, TimeUnit.SECONDS)
                .keepAliveTimeout(
                        tls.identity().role().equals(PeerIdentity.AGENT_ROLE)
                                ? LONG_KEEPALIVE_TIMEOUT_SECONDS
                                : KEEPALIVE_TIMEOUT_SECONDS,
                        TimeUnit.SECONDS)
                .idleTimeout(agent ? AGENT_IDLE_SECONDS : IDLE_SECONDS, TimeUnit.SECONDS)
                .disableRetry() // callers retry, with the same operation id
                .intercept(
                        agent
                                ? List.of(new BoundedMessageParser(), new CallDeliveryTracker(), reconnecting)
                                : List.of(new CallDeliveryTracker(), reconnecting))
                .build();
        reconnecting.channel.set(channel);
        return channel;
    }

    /** Replaces gRPC's error for unknown methods, which echoes a name that can be as long as the header limit. */
    private static final class UnknownMethods extends HandlerRegistry {
        private static final ServerMethodDefinition<InputStream, InputStream> UNKNOWN = ServerMethodDefinition.create(
                MethodDescriptor.<InputStream, InputStream>newBuilder(new Bytes(), new Bytes())
                        .setType(MethodDescriptor.MethodType.UNKNOWN)
                        .setFullMethodName("unknown/unknown")
                        .build(),
                (call, _) -> {
                    call.close(
                            Status.UNIMPLEMENTED.withDescription("This server knows no such method"), new Metadata());
                    return new ServerCall.Listener<>() {};
                });

        @Override
        public ServerMethodDefinition<?, ?> lookupMethod(String method, @Nullable String authority) {
            return UNKNOWN;
        }
    }

    /** A pass-through marshaller for messages that are never read. */
    private static final class Bytes implements MethodDescriptor.Marshaller<InputStream> {
        @Override
        public InputStream stream(InputStream message) {
            return message;
        }

        @Override
        public InputStream parse(InputStream message) {
            return message;
        }
    }

    /** Wraps a rejection so that the peer gets the alert unknown_ca. BoringSSL chooses the alert by the exception's type. */
    private static CertificateException unknownAuthority(CertificateException refusal) {
        if (!OpenSsl.isAvailable()) {
            return refusal;
        }
        OpenSslCertificateException unknown = new OpenSslCertificateException(refusal.getMessage(), ISSUER_UNKNOWN);
        unknown.initCause(refusal);
        return unknown;
    }

    /** Prevents session resumption, which would skip the check of a possibly revoked server certificate. */
    private static SslContext withoutResumption(SslContext client) {
        if (client.sessionContext() instanceof OpenSslSessionContext sessions) {
            sessions.setSessionCacheEnabled(false);
        } else {
            client.sessionContext().setSessionTimeout(TlsMaterial.SESSION_RESUME_SECONDS);
        }
        return client;
    }

    private static SslContext build(SslContextBuilder builder) {
        try {
            return GrpcSslContexts.configure(builder, OpenSsl.isAvailable() ? SslProvider.OPENSSL : SslProvider.JDK)
                    .protocols("TLSv1.3")
                    .option(OpenSslContextOption.MAX_CERTIFICATE_LIST_BYTES, MAX_HANDSHAKE_MESSAGE_BYTES)
                    .build();
        } catch (SSLException e) {
            throw new IllegalStateException("TLS cannot be set up", e);
        }
    }

    /**
     * Resets gRPC's reconnect backoff, which grows to two minutes, so that a recovered peer is reached quickly. Also reconnects
     * after a renewal or revocation, and ends a long call to a revoked peer at its next message.
     */
    private static final class Reconnecting implements ClientInterceptor {
        private final AtomicReference<@Nullable ManagedChannel> channel = new AtomicReference<>();
        private final AtomicLong lastReconnectNanos = new AtomicLong(System.nanoTime() - RECONNECT_INTERVAL_NANOS);
        private final TlsMaterial tls;
        private final AtomicLong tlsVersion;

        Reconnecting(TlsMaterial tls) {
            this.tls = tls;
            this.tlsVersion = new AtomicLong(tls.version());
        }

        @Override
        public <A, B> ClientCall<A, B> interceptCall(MethodDescriptor<A, B> method, CallOptions options, Channel next) {
            ManagedChannel managed = channel.get();
            long newest = tls.version();
            if (managed != null && tlsVersion.getAndSet(newest) != newest) {
                dropConnection(managed);
            }
            if (managed != null && managed.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
                long before = lastReconnectNanos.get();
                long now = System.nanoTime();
                if (now - before >= RECONNECT_INTERVAL_NANOS && lastReconnectNanos.compareAndSet(before, now)) {
                    managed.resetConnectBackoff();
                }
            }
            return new ForwardingClientCall.SimpleForwardingClientCall<>(next.newCall(method, options)) {
                private final AtomicLong checkedVersion = new AtomicLong(newest);

                // Cancels the call and returns false if the peer was revoked since the last
                // message.
                private boolean checkNotRevoked() {
                    long now = tls.version();
                    if (checkedVersion.getAndSet(now) != now) {
                        try {
                            requireNotRevoked(getAttributes());
                        } catch (CertificateException e) {
                            cancel(e.getMessage(), e);
                            return false;
                        }
                    }
                    return true;
                }

                @Override
                public void start(Listener<B> listener, Metadata headers) {
                    super.start(
                            new SimpleForwardingClientCallListener<>(listener) {
                                @Override
                                public void onMessage(B message) {
                                    if (checkNotRevoked()) {
                                        super.onMessage(message);
                                    }
                                }
                            },
                            headers);
                }

                @Override
                public void sendMessage(A message) {
                    if (checkNotRevoked()) {
                        super.sendMessage(message);
                    }
                }
            };
        }

        /** A channel queues its commands while it is busy, so the next call could otherwise still use the old connection. */
        private static void dropConnection(ManagedChannel managed) {
            managed.enterIdle();
            if (!managed.isShutdown()) {
                // Queued behind enterIdle, and then run at once, since the state is another.
                CountDownLatch done = new CountDownLatch(1);
                managed.notifyWhenStateChanged(ConnectivityState.SHUTDOWN, done::countDown);
                var _ = Uninterruptibles.awaitUninterruptibly(done, 1, TimeUnit.SECONDS);
            }
        }

        private void requireNotRevoked(Attributes connection) throws CertificateException {
            SSLSession session = connection.get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
            try {
                if (session != null && session.getPeerCertificates()[0] instanceof X509Certificate peer) {
                    tls.revocations().check(peer);
                }
            } catch (SSLPeerUnverifiedException e) {
                throw new CertificateException("The peer has no certificate", e);
            }
        }
    }
}
