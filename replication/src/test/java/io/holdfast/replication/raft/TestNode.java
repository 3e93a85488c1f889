package io.holdfast.replication.raft;

import io.holdfast.modeswitch.SiteAckTracker;
import io.holdfast.replication.ship.ShipReport;
import io.holdfast.replication.site.HostHealthReport;
import io.holdfast.replication.site.NodeSiteStatus;
import io.holdfast.replication.site.RaftSiteRpcHandler;
import io.holdfast.replication.site.SiteAckSender;
import io.holdfast.replication.site.SiteAckWaiter;
import io.holdfast.replication.site.SiteRpcClient;
import io.holdfast.replication.site.SiteRpcService;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Site;
import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.epoch.EpochGuard;
import io.holdfast.transport.tls.ChannelCache;
import io.holdfast.transport.tls.GrpcServerHost;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;

/** A node of a test: Raft server, site server, promise. {@link #kill} and start again at will. */
final class TestNode implements AutoCloseable {
    static final UUID CLUSTER = UUID.fromString("0190a000-0000-7000-8000-000000000001");

    private static final CertificateAuthority AUTHORITY = CertificateAuthority.createRoot(
                    CLUSTER, Duration.ofDays(1), InstantSource.system(), new SecureRandom())
            .createMemberIssuer("local", Duration.ofDays(1));

    final String id;
    final Site site;
    final Path folder;
    final Endpoint raft;
    final Endpoint siteAddress;
    final List<String> fatal = new CopyOnWriteArrayList<>();
    final AtomicReference<Optional<UUID>> works = new AtomicReference<>(Optional.empty());
    private final Map<String, TestNode> nodes;
    final TlsMaterial tls;
    private final RaftSettings settings;
    private final ChannelCache channels;
    private boolean running;
    RaftHost host;
    EpochGuard guard;
    SiteAckSender sender;
    RaftSiteRpcHandler handler;
    private GrpcServerHost server;

    TestNode(String id, Site site, Path base, String address, RaftSettings settings, Map<String, TestNode> nodes)
            throws Exception {
        this.id = id;
        this.site = site;
        this.folder = base.resolve(id);
        this.raft = Endpoint.of(address, freePort(address));
        this.siteAddress = Endpoint.of(address, freePort(address));
        this.settings = settings;
        this.nodes = nodes;
        this.tls = tls(PeerIdentity.NODE_ROLE, id);
        this.channels = new ChannelCache(tls);
        nodes.put(id, this);
    }

    static Map<String, TestNode> cluster() {
        return new ConcurrentHashMap<>();
    }

    static TlsMaterial tls(String role, String id) throws Exception {
        return TlsMaterial.of(AUTHORITY.enrol(role, id, Duration.ofHours(2), List.of()), InstantSource.system());
    }

    static int freePort(String address) throws IOException {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getByName(address))) {
            return socket.getLocalPort();
        }
    }

    TestNode start(Epoch first) throws Exception {
        UUID incarnation = RaftStorageIncarnation.readOrCreate(folder.resolve("raft"), UUID::randomUUID);
        guard = EpochGuard.openOrCreate(folder.resolve("promise"), first);
        sender = new SiteAckSender(
                id,
                incarnation,
                guard.max(),
                lineage -> Optional.ofNullable(host)
                        .flatMap(h -> h.leader(lineage))
                        .map(nodes::get)
                        .filter(leader -> leader.site != site)
                        .map(leader -> channels.channel(leader.siteAddress, Set.of(PeerIdentity.NODE_ROLE))),
                answer -> {});
        host = RaftHost.start(
                id,
                incarnation,
                folder.resolve("raft"),
                raft,
                tls,
                settings,
                InstantSource.system(),
                fatal::add,
                sender);
        handler = new RaftSiteRpcHandler(
                host,
                guard,
                sender,
                () -> new NodeSiteStatus(
                        site, "STANDBY", works.get(), 0, "test", ShipReport.NONE, HostHealthReport.NONE, 1));
        server = GrpcServerHost.builder(tls)
                .listen(new InetSocketAddress(siteAddress.host(), siteAddress.requirePort()))
                .service(new SiteRpcService(handler, incarnation, (_, _, _) -> {}), Set.of(PeerIdentity.NODE_ROLE))
                .start();
        running = true;
        return this;
    }

    RaftMember member(boolean voter, int priority) {
        return host.localMember(voter, priority);
    }

    /** Asks another node. */
    SiteRpcClient ask(TestNode other) {
        return new SiteRpcClient(
                channels.channel(other.siteAddress, Set.of(PeerIdentity.NODE_ROLE)), Duration.ofSeconds(10));
    }

    /** Counts the acknowledgements of these nodes from now on. */
    SiteAckWaiter watch(UUID lineage, Epoch epoch, int quorum, List<TestNode> members) {
        SiteAckTracker book = new SiteAckTracker(
                lineage, epoch, Set.copyOf(members.stream().map(m -> m.id).toList()), quorum);
        SiteAckWaiter watch = new SiteAckWaiter(book);
        handler.setAckWaiter(Optional.of(watch));
        return watch;
    }

    ClusterState state(UUID lineage) throws IOException {
        return host.state(lineage);
    }

    /** Stops at once; without a snapshot, so that everything comes back from the log. */
    void kill() {
        if (running) {
            running = false;
            server.abort();
            sender.close();
            host.close();
        }
    }

    @Override
    public void close() {
        kill();
        channels.close();
    }
}
