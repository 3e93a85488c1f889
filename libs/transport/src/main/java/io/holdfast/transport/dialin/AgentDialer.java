package io.holdfast.transport.dialin;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.holdfast.agent.proto.v1.AttachEvent;
import io.holdfast.agent.proto.v1.AttachRequest;
import io.holdfast.agent.proto.v1.DialInGrpc;
import io.holdfast.agent.proto.v1.TunnelData;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.FormatException;
import io.holdfast.transport.tls.GrpcTls;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.transport.wire.RpcErrors;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps a roaming agent attached to every node of both sites, and forwards their tunnels to its local port. Thread-safe. */
public final class AgentDialer implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(AgentDialer.class);

    private static final Duration INITIAL_BACKOFF = Duration.ofSeconds(1);
    private static final Duration MAX_BACKOFF = Duration.ofSeconds(30);
    private static final int MAX_SERVERS = 32;

    private final TlsMaterial tls;
    private final InetSocketAddress agentAddress;
    private final Consumer<List<Endpoint>> onServerList;
    private final Map<Endpoint, Thread> threadsByServer = new HashMap<>();
    private final Set<Thread> connectedThreads = ConcurrentHashMap.newKeySet();
    private List<Endpoint> desiredServers = List.of();
    private boolean closed;

    /**
     * @param agentAddress the agent's loopback address
     * @param onServerList receives each node list that a node sends, and should pass it to {@link #dial}
     */
    public AgentDialer(TlsMaterial tls, InetSocketAddress agentAddress, Consumer<List<Endpoint>> onServerList) {
        this.tls = tls;
        this.agentAddress = agentAddress;
        this.onServerList = onServerList;
    }

    /**
     * Sets the nodes to attach to. An open connection to an unlisted node is kept until it ends, since a node that has just
     * moved first announces its old address and then corrects it over the same connection.
     */
    public synchronized void dial(List<Endpoint> servers) {
        desiredServers = List.copyOf(servers);
        for (Endpoint old : List.copyOf(threadsByServer.keySet())) {
            if (!servers.contains(old) && !connectedThreads.contains(threadsByServer.get(old))) {
                Objects.requireNonNull(threadsByServer.remove(old)).interrupt();
            }
        }
        for (Endpoint server : closed ? List.<Endpoint>of() : servers) {
            threadsByServer.computeIfAbsent(
                    server, _ -> Thread.ofVirtual().name("dial-" + server).start(() -> maintainConnection(server)));
        }
    }

    /** Drops all connections and dials at once: after a sleep or a change of address, the old ones are dead. */
    public synchronized void redial() {
        List<Endpoint> servers = List.copyOf(threadsByServer.keySet());
        dropAll();
        dial(servers);
    }

    private void dropAll() {
        threadsByServer.values().forEach(Thread::interrupt);
        threadsByServer.clear();
    }

    /** Interrupts this thread if its node is no longer wanted. */
    private synchronized void onDisconnected() {
        connectedThreads.remove(Thread.currentThread());
        dial(desiredServers);
    }

    private void maintainConnection(Endpoint server) {
        Duration backoff = INITIAL_BACKOFF;
        String lastLogged = "";
        try {
            while (true) {
                long began = System.nanoTime();
                String reason = attach(server);
                if (Thread.currentThread().isInterrupted()) {
                    return;
                }
                if (System.nanoTime() - began > MAX_BACKOFF.toNanos()) {
                    backoff = INITIAL_BACKOFF;
                    lastLogged = "";
                }
                if (!reason.equals(lastLogged)) {
                    log.info("not connected to {}, and trying again: {}", server, reason);
                    lastLogged = reason;
                }
                // Add jitter, because all agents lose a node at the same moment.
                Thread.sleep(ThreadLocalRandom.current().nextLong(backoff.toMillis() / 2, backoff.toMillis()));
                backoff = Duration.ofMillis(Math.min(2 * backoff.toMillis(), MAX_BACKOFF.toMillis()));
            }
        } catch (InterruptedException e) {
            // This node is no longer wanted.
        }
    }

    /** Serves one connection until it ends, and returns the reason. */
    private String attach(Endpoint server) {
        ManagedChannel channel = GrpcTls.dialIn(server, tls);
        try {
            Iterator<AttachEvent> events =
                    DialInGrpc.newBlockingStub(channel).attach(AttachRequest.getDefaultInstance());
            for (boolean first = true; events.hasNext(); first = false) {
                AttachEvent event = events.next();
                if (first) {
                    connectedThreads.add(Thread.currentThread());
                    log.info("connected to {}", server);
                }
                if (event.getServersCount() > 0) {
                    List<Endpoint> servers = event.getServersList().stream()
                            .limit(MAX_SERVERS)
                            .map(Endpoint::parse)
                            .toList();
                    onServerList.accept(servers);
                }
                if (!event.getTunnel().isEmpty()) {
                    Thread.ofVirtual().name("tunnel").start(() -> serveTunnel(channel, event.getTunnel()));
                }
            }
            return "it has closed the connection";
        } catch (StatusRuntimeException e) {
            return String.valueOf(RpcErrors.of(e).getMessage());
        } catch (FormatException e) {
            return String.valueOf(e.getMessage());
        } finally {
            channel.shutdownNow();
            onDisconnected();
        }
    }

    private void serveTunnel(ManagedChannel channel, ByteString id) {
        try (Socket socket = new Socket(agentAddress.getAddress(), agentAddress.getPort())) {
            TunnelBridge bridge = new TunnelBridge(socket);
            ClientCallStreamObserver<TunnelData> call = (ClientCallStreamObserver<TunnelData>)
                    DialInGrpc.newStub(channel).tunnel(new FromNode(bridge));
            call.onNext(TunnelData.newBuilder().setTunnel(id).build());
            bridge.pump(call);
        } catch (IOException e) {
            log.warn("cannot reach this agent's own port {}: {}", agentAddress, e.getMessage());
        }
    }

    private record FromNode(TunnelBridge bridge) implements ClientResponseObserver<TunnelData, TunnelData> {
        @Override
        public void beforeStart(ClientCallStreamObserver<TunnelData> call) {
            call.setOnReadyHandler(bridge::onReady);
        }

        @Override
        public void onNext(TunnelData message) {
            bridge.onNext(message);
        }

        @Override
        public void onError(Throwable cause) {
            bridge.close();
        }

        @Override
        public void onCompleted() {
            bridge.close();
        }
    }

    @Override
    public synchronized void close() {
        closed = true;
        dropAll();
    }
}
