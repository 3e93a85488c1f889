package io.holdfast.node.roaming;

import io.grpc.ProxiedSocketAddress;
import io.grpc.ProxyDetector;
import io.holdfast.common.BindAddressChooser;
import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.common.Uuids;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.ClientView;
import io.holdfast.node.api.StatusView.Need;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.health.HealthChecks.Fact;
import io.holdfast.node.init.AgentPublicKey;
import io.holdfast.node.jobs.JobPlanner;
import io.holdfast.node.state.IdleBackoff;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.transport.dialin.DialInService;
import io.holdfast.transport.dialin.TunnelProxy;
import io.holdfast.transport.tls.GrpcServerHost;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.security.PublicKey;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets the agents of roaming clients dial this node, and routes its calls to them. The port opens with the first such client.
 *
 * <p>An agent attaches with its enrolled key even if its certificate is outdated, since the renewal needs a tunnel. That grants it
 * nothing else: each connection inside a tunnel is authenticated on its own.
 */
public final class DialInListener implements ProxyDetector, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(DialInListener.class);

    /** Several times an agent's maximum reconnect delay. */
    private static final Duration REFUSAL_TTL = Duration.ofMinutes(2);

    private static final String WRONG_KEY_MESSAGE = "the machine that connects is not the one that was enrolled last";

    /** By client: when a machine with another key last tried to attach, in monotonic nanoseconds. */
    private final Map<UUID, Long> wrongKeyAt = new ConcurrentHashMap<>();

    private final String nodeId;
    private final String host;
    private final TlsMaterial tls;
    private final Supplier<ClusterState> clusterState;
    private final SecurityAlarmSink alarms;
    private final DialInService agents = new DialInService(this::refusal);
    private @Nullable Thread thread;
    private @Nullable GrpcServerHost server;
    private volatile @Nullable TunnelProxy proxy;
    private volatile String listenProblem = "";
    private boolean closed;

    public DialInListener(
            NodeConfig config, TlsMaterial tls, Supplier<ClusterState> clusterState, SecurityAlarmSink alarms) {
        this.nodeId = config.node();
        this.host = config.listen().host();
        this.tls = tls;
        this.clusterState = clusterState;
        this.alarms = alarms;
    }

    /** Starts the listener. Only for nodes that can become leader. */
    public synchronized void start(IdleBackoff backoff) {
        tls.setAgentProxy(this);
        thread = Thread.ofVirtual().name("dial-in").start(() -> run(backoff));
    }

    private void run(IdleBackoff backoff) {
        try {
            while (true) {
                refresh(clusterState.get());
                backoff.sleep(Duration.ofMillis(500), Duration.ofSeconds(50));
            }
        } catch (InterruptedException e) {
            // Closed.
        }
    }

    private synchronized void refresh(ClusterState state) {
        Optional<NodeAddress> self = state.mbr().flatMap(mbr -> mbr.node(nodeId));
        if (closed || self.isEmpty()) {
            return;
        }
        StateQueries queries = StateQueries.of(state);
        agents.announceServers(Stream.of(Site.LOCAL, Site.DR)
                .flatMap(site -> queries.mbr().nodes(site).stream())
                .filter(one -> !one.isStorageNode())
                .map(one -> NodeAddress.dialIn(one.rest()))
                .toList());
        if (server == null && queries.clients().stream().anyMatch(c -> c.view().roaming())) {
            listen(NodeAddress.dialIn(self.get().rest()).requirePort());
        }
    }

    private void listen(int port) {
        try {
            if (proxy == null) {
                proxy = new TunnelProxy(agents, id -> whyRefused(id).isPresent());
            }
            server = GrpcServerHost.builder(tls)
                    .alarms(alarms)
                    .admitting(this::enrolledSince)
                    .listen(new InetSocketAddress(BindAddressChooser.bindHost(host), port))
                    .service(agents, DialInService.ROLES)
                    .start();
            listenProblem = "";
        } catch (IOException e) {
            String why = "Roaming clients cannot reach node " + nodeId + ". " + e.getMessage();
            if (!why.equals(listenProblem)) {
                LOG.warn("{}", why);
            }
            listenProblem = why;
        }
    }

    private Optional<Resource> roamingClient(String id) {
        return Uuids.parse(id)
                .flatMap(clusterState.get()::resource)
                .filter(r -> r.resource().type() == Resource.Type.CLIENT
                        && r.asClient().roaming())
                .map(VersionedResource::resource);
    }

    private Optional<Instant> enrolledSince(PeerIdentity peer, PublicKey key) {
        return roamingClient(peer.id())
                .filter(_ -> peer.role().equals(PeerIdentity.AGENT_ROLE))
                .flatMap(client -> enrolledSince(client, key));
    }

    private static Optional<Instant> enrolledSince(Resource client, PublicKey key) {
        return enrolledKey(client)
                .filter(recorded -> recorded.key().equals(key))
                .map(AgentPublicKey::since);
    }

    private static Optional<AgentPublicKey> enrolledKey(Resource client) {
        try {
            return AgentPublicKey.of(client, Site.LOCAL);
        } catch (FormatException e) {
            return Optional.empty(); // one damaged key must not break the list of all clients
        }
    }

    private Optional<String> refusal(String id, PublicKey key) {
        Optional<Resource> client = roamingClient(id);
        if (client.isEmpty()) {
            return Optional.of("Node " + nodeId + " does not know this client as a roaming one");
        }
        // Otherwise a machine and its replacement would keep displacing each other's connection.
        if (enrolledSince(client.get(), key).isEmpty()) {
            wrongKeyAt.put(client.get().id(), System.nanoTime());
            return Optional.of("Another machine was enrolled as this client");
        }
        wrongKeyAt.remove(client.get().id());
        return Optional.empty();
    }

    /** Returns why a roaming client's agent is refused, or empty if it is connected or merely offline. */
    private Optional<String> whyRefused(String id) {
        return roamingClient(id)
                .flatMap(client -> isRevoked(client)
                        ? Optional.of("it was revoked")
                        : Optional.of(WRONG_KEY_MESSAGE).filter(_ -> hasWrongKey(client.id())));
    }

    private boolean isRevoked(Resource client) {
        return tls.revocations()
                .revokedUntil(PeerIdentity.AGENT_ROLE + "/" + client.id())
                .filter(until -> enrolledKey(client)
                        .filter(key -> key.since().isAfter(until))
                        .isEmpty())
                .isPresent();
    }

    private boolean hasWrongKey(UUID client) {
        Long at = wrongKeyAt.get(client);
        return at != null && System.nanoTime() - at < REFUSAL_TTL.toNanos() && !isConnected(client);
    }

    /** @throws ApiException when the job is for a roaming agent that this node refuses */
    public void requireAgentNotRefused(JobRecord job) {
        Optional<String> why = whyRefused(job.client().toString());
        if (why.isEmpty()) {
            return;
        }
        StateQueries queries = StateQueries.of(clusterState.get());
        ClientResource client = queries.client(job.client().toString()).view();
        // The client's stand-in does not dial in, so its jobs are unaffected.
        if (JobPlanner.agentOf(queries, job).equals(client.address())) {
            Need need = refusalAlert(client.name(), why.get());
            throw ApiException.refused(need.what(), "To readmit it: " + need.next());
        }
    }

    private static Need refusalAlert(String client, String why) {
        return new Need(
                "certificate",
                "client " + client,
                "The agent of client " + client + " is refused: " + why,
                "holdfast client enrol " + client);
    }

    /** Whether a roaming client's agent has a connection to this node. */
    public boolean isConnected(UUID client) {
        return agents.isAttached(client);
    }

    @Override
    public @Nullable ProxiedSocketAddress proxyFor(SocketAddress target) {
        TunnelProxy tunnels = proxy;
        if (tunnels == null || !(target instanceof InetSocketAddress named)) {
            return null;
        }
        ClusterState state = clusterState.get();
        return state.addresses()
                .clientAt(Endpoint.of(named.getHostString(), named.getPort()))
                .flatMap(client -> state.resource(Resource.Type.CLIENT, client.name()))
                .filter(client -> client.asClient().roaming())
                .map(client -> tunnels.addressOf(client.resource().id()))
                .orElse(null);
    }

    /** Adds a roaming client's connection status to its view. */
    public ClientView withConnectionStatus(ClientView view) {
        return StateQueries.of(clusterState.get())
                .client(view.id())
                .filter(client -> client.view().roaming())
                .map(_ -> whyRefused(view.id().toString())
                        .map(view::withRefused)
                        .orElseGet(() -> view.withConnected(isConnected(view.id()))))
                .orElse(view);
    }

    /** Returns health facts for a failure to listen, and for agents that are refused without having been revoked. */
    public Stream<Fact> healthFacts() {
        Stream<Need> port = Stream.of(listenProblem)
                .filter(why -> !why.isEmpty())
                .map(why -> new Need("dial-in", "node " + nodeId, why, "holdfast status"));
        Stream<Need> clients = wrongKeyAt.keySet().stream()
                .filter(this::hasWrongKey)
                .flatMap(id -> roamingClient(id.toString()).stream())
                .filter(client -> !isRevoked(client))
                .map(client -> refusalAlert(client.name(), WRONG_KEY_MESSAGE));
        return Stream.concat(port, clients).map(Fact.Stated::new);
    }

    @Override
    public synchronized void close() throws IOException {
        closed = true;
        if (thread != null) {
            thread.interrupt();
        }
        if (server != null) {
            server.abort(); // the agents' calls never end by themselves
        }
        if (proxy != null) {
            proxy.close();
        }
    }
}
