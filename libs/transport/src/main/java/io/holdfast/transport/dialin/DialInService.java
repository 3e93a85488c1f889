package io.holdfast.transport.dialin;

import com.google.protobuf.ByteString;
import io.grpc.BindableService;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.holdfast.agent.proto.v1.AttachEvent;
import io.holdfast.agent.proto.v1.AttachRequest;
import io.holdfast.agent.proto.v1.DialInGrpc;
import io.holdfast.agent.proto.v1.TunnelData;
import io.holdfast.standard.Endpoint;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.wire.RpcErrors;
import io.holdfast.transport.wire.WireCodec;
import java.net.Socket;
import java.security.PublicKey;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/** The node's side of roaming agents' connections: tracks the attached agents and requests tunnels from them. Thread-safe. */
public final class DialInService implements BindableService, DialInGrpc.AsyncService {
    /** The roles that may call this service. */
    public static final Set<String> ROLES = Set.of(PeerIdentity.AGENT_ROLE);

    /** Shorter than the caller's ten-second proxy timeout. */
    private static final Duration TUNNEL_OPEN_TIMEOUT = Duration.ofSeconds(8);

    private static final Context.Key<SSLSession> SESSION = Context.key("holdfast-tls-session");

    private final BiFunction<String, PublicKey, Optional<String>> admissionCheck;
    private final Map<String, Attachment> attachmentsByClient = new ConcurrentHashMap<>();
    private final Map<ByteString, PendingTunnel> pendingTunnels = new ConcurrentHashMap<>();
    private volatile List<Endpoint> servers = List.of();

    /** @param admissionCheck maps a client id and key to the reason for refusing the agent; empty to admit it */
    public DialInService(BiFunction<String, PublicKey, Optional<String>> admissionCheck) {
        this.admissionCheck = admissionCheck;
    }

    /** A tunnel that has been requested from an agent. */
    private record PendingTunnel(
            String client,
            TunnelBridge bridge,
            CompletableFuture<@Nullable ServerCallStreamObserver<TunnelData>> opened) {}

    private record Attachment(ServerCallStreamObserver<AttachEvent> call) {
        /** @return false if the agent is gone */
        synchronized boolean send(AttachEvent event) {
            try {
                call.onNext(event);
                return !call.isCancelled();
            } catch (RuntimeException e) {
                return false;
            }
        }

        synchronized void closeAsReplaced() {
            try {
                call.onError(RpcErrors.refused(
                        "Another connection of this client has replaced this one",
                        "If its machine was cloned, add the clone as a client of its own"));
            } catch (RuntimeException e) {
                // The call has already ended.
            }
        }
    }

    @Override
    public ServerServiceDefinition bindService() {
        return ServerInterceptors.intercept(DialInGrpc.bindService(this), new ServerInterceptor() {
            @Override
            public <A, B> ServerCall.Listener<A> interceptCall(
                    ServerCall<A, B> call, Metadata headers, ServerCallHandler<A, B> next) {
                SSLSession session = call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
                return Contexts.interceptCall(Context.current().withValue(SESSION, session), call, headers, next);
            }
        });
    }

    /** Sets the nodes that agents should attach to, and notifies the agents if the list changed. */
    public void announceServers(List<Endpoint> newest) {
        if (!newest.equals(servers)) {
            servers = List.copyOf(newest);
            AttachEvent event = serversEvent();
            attachmentsByClient.values().forEach(agent -> agent.send(event));
        }
    }

    private AttachEvent serversEvent() {
        return AttachEvent.newBuilder()
                .addAllServers(servers.stream().map(Endpoint::toString).toList())
                .build();
    }

    /** Whether the client's agent is attached. May stay true for up to a minute after a connection dies silently. */
    public boolean isAttached(UUID client) {
        return attachmentsByClient.containsKey(client.toString());
    }

    @Override
    public void attach(AttachRequest request, StreamObserver<AttachEvent> events) {
        String client = PeerIdentity.current().id();
        Optional<String> why;
        try {
            why = admissionCheck.apply(
                    client, SESSION.get().getPeerCertificates()[0].getPublicKey());
        } catch (SSLPeerUnverifiedException e) {
            why = Optional.of("It has no certificate");
        }
        if (why.isPresent()) {
            events.onError(RpcErrors.refused(why.get(), "See: holdfast client list"));
            return;
        }
        Attachment agent = new Attachment((ServerCallStreamObserver<AttachEvent>) events);
        agent.call().setOnCancelHandler(() -> attachmentsByClient.remove(client, agent));
        agent.call().setOnCloseHandler(() -> attachmentsByClient.remove(client, agent));
        Attachment earlier = attachmentsByClient.put(client, agent);
        if (earlier != null) {
            earlier.closeAsReplaced();
        }
        var _ = agent.send(serversEvent());
    }

    /** A tunnel to an agent. */
    interface Tunnel {
        /** Copies bytes until either end closes. Blocks. */
        void run();
    }

    /** Asks a client's agent for a tunnel to a socket, and waits. Empty if it is not attached, or does not answer. */
    Optional<Tunnel> open(String client, Socket socket) {
        Attachment agent = attachmentsByClient.get(client);
        ByteString id = WireCodec.bytes(UUID.randomUUID());
        PendingTunnel tunnel = new PendingTunnel(client, new TunnelBridge(socket), new CompletableFuture<>());
        pendingTunnels.put(id, tunnel);
        try {
            if (agent == null
                    || !agent.send(AttachEvent.newBuilder().setTunnel(id).build())) {
                return Optional.empty();
            }
            return Optional.ofNullable(tunnel.opened()
                            .completeOnTimeout(null, TUNNEL_OPEN_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                            .join())
                    .map(call -> () -> tunnel.bridge().pump(call));
        } finally {
            pendingTunnels.remove(id);
        }
    }

    @Override
    public StreamObserver<TunnelData> tunnel(StreamObserver<TunnelData> toAgent) {
        return new TunnelCall(PeerIdentity.current().id(), (ServerCallStreamObserver<TunnelData>) toAgent);
    }

    /** A tunnel's call, which has no bridge until its first message names one. */
    private final class TunnelCall implements StreamObserver<TunnelData> {
        private final String client;
        private final ServerCallStreamObserver<TunnelData> call;
        private Optional<TunnelBridge> bridge = Optional.empty();
        private boolean idReceived;

        TunnelCall(String client, ServerCallStreamObserver<TunnelData> call) {
            this.client = client;
            this.call = call;
            call.setOnReadyHandler(() -> bridge.ifPresent(TunnelBridge::onReady));
            call.setOnCancelHandler(() -> bridge.ifPresent(TunnelBridge::close));
        }

        @Override
        public void onNext(TunnelData message) {
            if (idReceived) {
                bridge.ifPresent(open -> open.onNext(message));
                return;
            }
            idReceived = true;
            PendingTunnel tunnel = pendingTunnels.get(message.getTunnel());
            if (tunnel != null
                    && tunnel.client().equals(client)
                    && tunnel.opened().complete(call)) {
                bridge = Optional.of(tunnel.bridge());
            } else {
                call.onError(RpcErrors.refused("Nobody waits for this tunnel", ""));
            }
        }

        @Override
        public void onError(Throwable cause) {
            bridge.ifPresent(TunnelBridge::close);
        }

        @Override
        public void onCompleted() {
            bridge.ifPresent(TunnelBridge::close);
        }
    }
}
