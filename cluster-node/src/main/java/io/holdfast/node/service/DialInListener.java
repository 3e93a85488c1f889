package io.holdfast.node.service;

import io.grpc.ProxiedSocketAddress;
import io.grpc.ProxyDetector;
import io.holdfast.common.BindAddressChooser;
import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.node.api.ClientView;
import io.holdfast.node.api.StatusView.Need;
import io.holdfast.node.config.NodeConfig;
import io.holdfast.node.init.AgentPublicKey;
import io.holdfast.node.state.IdleBackoff;
import io.holdfast.node.state.StateQueries;
import io.holdfast.node.view.HealthChecks.Fact;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.VersionedResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.transport.dialin.DialInService;
import io.holdfast.transport.dialin.TunnelProxy;
import io.holdfast.transport.tls.GrpcServerHost;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.security.PublicKey;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Lets the agents of roaming clients dial this node, and routes its calls to them. The port opens with the first such client. */
public final class DialInListener implements ProxyDetector, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(DialInListener.class);

    private final String node;
    private final String host;
    private final TlsMaterial tls;
    private final Supplier<ClusterState> record;
    private final SecurityAlarmSink alarms;
    private final DialInService agents = new DialInService(this::refusal);
    private @Nullable Thread thread;
    private @Nullable GrpcServerHost server;
    private volatile @Nullable TunnelProxy proxy;
    private volatile String problem = "";
    private boolean closed;

    public DialInListener(
            NodeConfig config,
            TlsMaterial tls,
            Supplier<ClusterState> record,
            SecurityAlarmSink alarms) {
        this.node = config.node();
        this.host = config.listen().host();
        this.tls = tls;
        this.record = record;
        this.alarms = alarms;
    }

    /** For a node that can lead. */
    public synchronized void start(IdleBackoff backoff) {
        tls.reachesAgentsBy(this);
        thread = Thread.ofVirtual().name("dial-in").start(() -> run(backoff));
    }

    private void run(IdleBackoff backoff) {
        try {
            while (true) {
                round(record.get());
                backoff.rest(Duration.ofMillis(500), Duration.ofSeconds(50));
            }
        } catch (InterruptedException e) {
            // Closed.
        }
    }

    private synchronized void round(ClusterState state) {
        Optional<NodeAddress> self = state.mbr().flatMap(mbr -> mbr.node(node));
        if (closed || self.isEmpty()) {
            return;
        }
        StateQueries lookup = StateQueries.in(state);
        agents.announce(
                Stream.of(Site.LOCAL, Site.DR)
                        .flatMap(site -> lookup.mbr().nodes(site).stream())
                        .filter(one -> !one.isStorageNode())
                        .map(one -> NodeAddress.dialIn(one.rest()))
                        .toList());
        if (server == null && lookup.clients().stream().anyMatch(c -> c.view().roaming())) {
            listen(NodeAddress.dialIn(self.get().rest()).requirePort());
        }
    }

    private void listen(int port) {
        try {
            if (proxy == null) {
                proxy = new TunnelProxy(agents);
            }
            server =
                    GrpcServerHost.builder(tls)
                            .alarms(alarms)
                            .listen(new InetSocketAddress(BindAddressChooser.host(host), port))
                            .service(agents, DialInService.ROLES)
                            .start();
            problem = "";
        } catch (IOException e) {
            String why = "Roaming clients cannot reach node " + node + ". " + e.getMessage();
            if (!why.equals(problem)) {
                LOG.warn("{}", why);
            }
            problem = why;
        }
    }

    private Optional<String> refusal(String id, PublicKey key) {
        Optional<VersionedResource> client =
                StateQueries.uuid(id)
                        .flatMap(record.get()::resource)
                        .filter(r -> r.resource().type() == Resource.Type.CLIENT);
        if (client.isEmpty() || !client.get().asClient().roaming()) {
            return Optional.of("Node " + node + " does not know this client as a roaming one");
        }
        // Otherwise a machine and its replacement would keep taking each other's place.
        return AgentPublicKey.of(client.get().resource(), Site.LOCAL)
                        .filter(recorded -> recorded.key().equals(key))
                        .isPresent()
                ? Optional.empty()
                : Optional.of("Another machine was enrolled as this client");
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
        ClusterState state = record.get();
        return state.addresses()
                .clientAt(Endpoint.of(named.getHostString(), named.getPort()))
                .flatMap(client -> state.resource(Resource.Type.CLIENT, client.name()))
                .filter(client -> client.asClient().roaming())
                .map(client -> tunnels.to(client.resource().id()))
                .orElse(null);
    }

    /** The same view, saying of a roaming client whether it is connected. */
    public ClientView described(ClientView view) {
        return StateQueries.in(record.get())
                .client(view.id())
                .filter(client -> client.view().roaming())
                .map(_ -> view.withConnected(isConnected(view.id())))
                .orElse(view);
    }

    /** What is wrong with the port. */
    public Stream<Fact> facts() {
        return problem.isEmpty()
                ? Stream.empty()
                : Stream.of(
                        new Fact.Stated(
                                new Need("dial-in", "node " + node, problem, "holdfast status")));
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
