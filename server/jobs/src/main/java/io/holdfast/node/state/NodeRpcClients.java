package io.holdfast.node.state;

import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.holdfast.agent.proto.v1.DescribeRequest;
import io.holdfast.agent.proto.v1.MediaAgentGrpc;
import io.holdfast.agent.proto.v1.RequestContext;
import io.holdfast.agent.proto.v1.Ticket;
import io.holdfast.agent.proto.v1.TicketBody;
import io.holdfast.catalog.CatalogClient;
import io.holdfast.catalog.CatalogPiece;
import io.holdfast.catalog.CatalogRow;
import io.holdfast.chunk.ChunkId;
import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.init.AgentPublicKey;
import io.holdfast.replication.pool.PoolMemberClient;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.CatalogResource;
import io.holdfast.standard.ClientResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.PoolMap;
import io.holdfast.standard.PoolResource;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.storage.client.PoolClient;
import io.holdfast.storage.client.StorageClient;
import io.holdfast.storage.client.StorageTarget;
import io.holdfast.storage.client.StoredPiece;
import io.holdfast.storage.service.GcClient;
import io.holdfast.storage.service.PoolTaskClient;
import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.auth.JobTickets;
import io.holdfast.transport.tls.ChannelCache;
import io.holdfast.transport.tls.ExpectedAgent;
import io.holdfast.transport.tls.GrpcTls;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * This node's RPC clients for agents, storages and catalogs. The peer must present the certificate of the client, or of the
 * node that the MBR has at that host: an address proves nothing. Every call carries the epoch that this node has accepted at that
 * moment. Thread-safe.
 */
public final class NodeRpcClients implements AutoCloseable {
    /** Agents send small messages; the limit keeps a compromised one from exhausting this process's memory. */
    private static final int MAX_AGENT_MESSAGE_BYTES = 1 << 20;

    private static final int CONNECT_TIMEOUT_MILLIS = 5_000;

    /** A placeholder that matches no certificate. */
    private static final String UNKNOWN_NODE_ID = "(no node of the MBR)";

    private final TlsMaterial tls;
    private final Supplier<Epoch> epoch;
    private final Supplier<Mbr> mbr;
    private final ChannelCache channels;
    private final SecurityAlarmSink alarms;
    private final InstantSource clock;
    private final Supplier<ClusterState> clusterState;

    /** @param alarms notified when a peer has an unexpected identity */
    public NodeRpcClients(
            TlsMaterial tls,
            Supplier<Epoch> epoch,
            Supplier<Mbr> mbr,
            SecurityAlarmSink alarms,
            InstantSource clock,
            Supplier<ClusterState> clusterState) {
        this.clock = clock;
        this.tls = tls;
        this.epoch = epoch;
        this.mbr = mbr;
        this.alarms = alarms;
        this.channels = new ChannelCache(tls, alarms);
        this.clusterState = clusterState;
    }

    public RequestContext context() {
        return WireCodec.context(tls.identity().cluster(), epoch.get());
    }

    /** Completes a job's ticket for a storage, and signs it with this node's key. */
    public Ticket signTicket(TicketBody.Builder body, Endpoint storage) {
        return JobTickets.sign(
                body.setCluster(WireCodec.bytes(tls.identity().cluster()))
                        .setEpoch(epoch.get().encoded())
                        .setStorage(nodeAt(mbr.get(), storage))
                        .setPool(PoolQueries.poolMap(clusterState.get(), storage)
                                .map(PoolMap::print)
                                .orElse(""))
                        .setEndMicros(JobTickets.expiryMicros(clock))
                        .build(),
                tls);
    }

    /** Returns the node id that the certificate of a service at this endpoint must have. */
    public static String nodeAt(Mbr mbr, Endpoint endpoint) {
        return mbr.nodeAt(endpoint.host()).map(NodeAddress::id).orElse(UNKNOWN_NODE_ID);
    }

    private ManagedChannel channel(Endpoint endpoint, String role) {
        return channels.channel(endpoint, role, nodeAt(mbr.get(), endpoint));
    }

    /** The media agent of a client at an endpoint, without a deadline: for a job's stream. */
    public MediaAgentGrpc.MediaAgentBlockingStub agent(Endpoint endpoint, UUID client) {
        return MediaAgentGrpc.newBlockingStub(channels.channel(
                        endpoint, PeerIdentity.AGENT_ROLE, client.toString(), expectedAgent(endpoint, client)))
                .withMaxInboundMessageSize(MAX_AGENT_MESSAGE_BYTES);
    }

    public MediaAgentGrpc.MediaAgentBlockingStub agent(Endpoint endpoint, UUID client, Duration deadline) {
        return agent(endpoint, client).withDeadlineAfter(deadline.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Opens an uncached channel to a client's agent. The caller must shut it down. */
    public ManagedChannel newAgentChannel(Endpoint endpoint, UUID client) {
        return GrpcTls.channel(
                endpoint, tls, PeerIdentity.AGENT_ROLE, client.toString(), expectedAgent(endpoint, client), alarms);
    }

    /** Whether anything accepts a TCP connection at an agent's address. */
    public static boolean isListening(Endpoint agent) {
        return isListening(agent, CONNECT_TIMEOUT_MILLIS);
    }

    public static boolean isListening(Endpoint agent, int timeoutMillis) {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(agent.host(), agent.requirePort()), timeoutMillis);
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /**
     * Whether a client's own agent responds at an address. Has no effect on the agent, not even on its epoch. A different
     * machine raises no alarm, because the two sites may use the same addresses.
     */
    public boolean isAgentReachable(Endpoint endpoint, UUID client, Duration deadline) {
        return isAgentReachable(endpoint, client, Site.LOCAL, deadline);
    }

    /** Whether the client's agent that was enrolled for {@code site} responds at an address. */
    public boolean isAgentReachable(Endpoint endpoint, UUID client, Site site, Duration deadline) {
        // The enrolled key is enough: an agent that missed a change of CA is renewed before its
        // job.
        Optional<AgentPublicKey> enrolled = clusterState
                .get()
                .resource(client)
                .flatMap(stored -> AgentPublicKey.findUnrevoked(stored.resource(), site, tls.revocations()));
        return (enrolled.isPresent()
                        && isAgentReachable(
                                GrpcTls.channel(endpoint, tls, enrolled.get().key()), deadline))
                || isAgentReachable(
                        GrpcTls.channel(
                                endpoint,
                                tls,
                                PeerIdentity.AGENT_ROLE,
                                client.toString(),
                                expectedAgent(endpoint, client),
                                (_, _, _) -> {}),
                        deadline);
    }

    private boolean isAgentReachable(ManagedChannel channel, Duration deadline) {
        try {
            var _ = MediaAgentGrpc.newBlockingStub(channel)
                    .withMaxInboundMessageSize(MAX_AGENT_MESSAGE_BYTES)
                    .withDeadlineAfter(deadline.toMillis(), TimeUnit.MILLISECONDS)
                    .describe(DescribeRequest.newBuilder().setContext(context()).build());
            return true;
        } catch (StatusRuntimeException e) {
            return false;
        } finally {
            channel.shutdownNow();
        }
    }

    /**
     * The agent that must answer at this address. A client's agents all have the same name, so a compromised one
     * could relay its orders and have its files restored on the other machine.
     */
    private Optional<ExpectedAgent> expectedAgent(Endpoint endpoint, UUID client) {
        ClusterState state = clusterState.get();
        return StateResources.find(state, Resource.Type.CLIENT, client)
                .flatMap(resource ->
                        expectedAgent(resource, endpoint, state.epoch().site()));
    }

    static Optional<ExpectedAgent> expectedAgent(Resource client, Endpoint endpoint, Site active) {
        ClientResource view = ClientResource.of(client);
        boolean local = view.address().equals(endpoint);
        boolean dr = view.drAddress().equals(Optional.of(endpoint));
        Site meant = local == dr ? active : local ? Site.LOCAL : Site.DR;
        return AgentPublicKey.of(client, meant)
                .map(own -> new ExpectedAgent(
                        own.key(),
                        own.since().minus(CertificateAuthority.BACKDATE),
                        AgentPublicKey.of(client, meant.peer()).map(AgentPublicKey::key)));
    }

    /** Drops the channels to an endpoint that have failed to connect, and would repeat that failure to the next caller. */
    public void dropFailedChannels(Endpoint endpoint) {
        channels.evictFailed(endpoint);
    }

    /** Closes the channels to agents that have been revoked since they connected. */
    public void closeRevokedChannels() {
        channels.evictRevoked();
    }

    /** Returns a client for a storage address, which may stand for a single store or a pool. */
    public StorageTarget storage(Endpoint endpoint) {
        return PoolQueries.poolMap(clusterState.get(), endpoint)
                .<StorageTarget>map(map -> new PoolClient(map, member -> store(member.endpoint())))
                .orElseGet(() -> store(endpoint));
    }

    /** Finds a piece at a storage address, including on members that are leaving its pool and still hold the piece. */
    public Optional<StoredPiece> findPiece(Endpoint endpoint, ChunkId header) throws RemoteException {
        Optional<StoredPiece> found = storage(endpoint).findPiece(header);
        for (PoolMap.Member leaver : PoolQueries.poolAt(clusterState.get(), endpoint)
                .map(PoolResource::leaving)
                .orElse(List.of())) {
            found = found.isPresent() ? found : store(leaver.endpoint()).findPiece(header);
        }
        return found;
    }

    public PoolMemberClient poolMember(Endpoint endpoint) {
        return new PoolMemberClient(channel(endpoint, PeerIdentity.STORAGE_ROLE), this::context);
    }

    /** Returns a client for the single store at an address, ignoring any pool. */
    public StorageClient store(Endpoint endpoint) {
        return new StorageClient(
                channel(endpoint, PeerIdentity.STORAGE_ROLE), this::context, StorageClient.Options.DEFAULT);
    }

    /** Returns a client for one task on these pool members. It does nothing if the stores belong to no pool. */
    public PoolTaskClient poolTask(Collection<Endpoint> stores) {
        List<PoolMap.Member> members = PoolQueries.withGrid(PoolQueries.all(clusterState.get())).stream()
                .flatMap(pool -> pool.members().stream())
                .filter(member -> stores.contains(member.endpoint()))
                .toList();
        return new PoolTaskClient(members, at -> channel(at, PeerIdentity.STORAGE_ROLE), this::context);
    }

    public GcClient gcClient(Endpoint endpoint) {
        return new GcClient(channel(endpoint, PeerIdentity.STORAGE_ROLE), this::context);
    }

    public CatalogClient catalog(Endpoint endpoint) {
        return new CatalogClient(channel(endpoint, PeerIdentity.NODE_ROLE), this::context);
    }

    public CatalogClient catalog(Endpoint endpoint, Duration deadline) {
        return new CatalogClient(channel(endpoint, PeerIdentity.NODE_ROLE), this::context, deadline);
    }

    /** Returns a client for the catalog that first recorded this backup, using its address at the active site. */
    public CatalogClient catalogOf(StateQueries queries, CatalogRecord row) {
        return catalog(catalogAddressAt(queries, catalogNamed(queries, row.originCatalog()), queries.activeSite()));
    }

    public static Endpoint catalogAddressAt(StateQueries queries, CatalogResource catalog, Site site) {
        return queries.addressAt(catalog.address(), site)
                .orElseThrow(() -> ApiException.refused(
                        "Catalog %s at %s has no mapping to site %s"
                                .formatted(catalog.name(), catalog.address(), site.word()),
                        "Add one with: holdfast replication add %s HOST:PORT".formatted(catalog.address())));
    }

    /** Every catalog service of a site; at DR several local catalogs may be one. */
    public static List<Endpoint> catalogsAt(StateQueries queries, Site site) {
        return queries.catalogs().stream()
                .map(catalog -> catalogAddressAt(queries, catalog, site))
                .distinct()
                .toList();
    }

    private static CatalogResource catalogNamed(StateQueries queries, String name) {
        return queries.catalogs().stream()
                .filter(c -> c.name().equals(name))
                .findFirst()
                .orElseThrow(
                        () -> ApiException.refused("There is no catalog '" + name + "'", "Create its resource again"));
    }

    /**
     * Finds a piece's row in any catalog. For an unreachable one, falls back to the cluster state and the other site.
     *
     * @throws ApiException NOT_FOUND
     */
    public CatalogRow catalogRow(StateQueries queries, UUID piece) throws RemoteException {
        CatalogResponses<CatalogPiece> responses = CatalogResponses.piece(this, queries, piece);
        for (CatalogPiece found : responses.found()) {
            if (found.forgotten().isEmpty()) {
                return found.row();
            }
        }
        if (!responses.failures().isEmpty()) {
            return new MergedCatalogReader(this, queries, queries.activeSite())
                    .fallbackRow(piece)
                    .orElseThrow(() -> responses.failures().values().iterator().next());
        }
        throw ApiException.notFound(
                "No catalog knows a backup " + piece,
                "See the backups with: holdfast backups. Where a catalog has lost rows: holdfast catalog rebuild --help");
    }

    /** Maps local endpoints to their distinct addresses at a site, skipping unmapped ones. */
    public static List<Endpoint> resolveAll(StateQueries queries, List<Endpoint> local, Site site) {
        return local.stream()
                .flatMap(e -> queries.addressAt(e, site).stream())
                .distinct()
                .toList();
    }

    @Override
    public void close() {
        channels.close();
    }
}
