package io.holdfast.replication.raft;

import io.holdfast.standard.Endpoint;
import io.holdfast.transport.tls.TlsMaterial;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.client.RaftClient;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.proto.RaftProtos;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.GroupManagementRequest;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SnapshotManagementRequest;
import org.apache.ratis.retry.RetryPolicies;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.StateMachine;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ratis at one node: its server, a client for each lineage, and what the server knows of leaders and
 * members. Thread-safe. A method with the name of one of {@link RaftHost} is described there.
 */
final class RatisNode {
    private static final long RETRY_DELAY_MILLIS = 50;
    private static final Logger LOG = LoggerFactory.getLogger(RaftHost.class);

    private final String nodeId;
    private final RaftPeerId self;
    private final Endpoint address;
    private final RaftSettings settings;
    private final RaftProperties properties;
    private final Parameters parameters;

    /** The node whose certificate is expected at each address. */
    private final Map<String, String> nodesByAddress = new ConcurrentHashMap<>();

    private final Map<UUID, RaftClient> clients = new ConcurrentHashMap<>();
    private final AtomicLong lastCallId = new AtomicLong();
    private final ClientId clientId = ClientId.randomId();
    private final ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor();
    private volatile @Nullable RaftServer server;

    RatisNode(String nodeId, RaftPeerId self, Path folder, Endpoint address, TlsMaterial tls, RaftSettings settings) {
        this.nodeId = nodeId;
        this.self = self;
        this.address = address;
        this.settings = settings;
        this.properties = RatisProperties.of(folder, address, settings);
        this.parameters = parameters(tls);
    }

    private Parameters parameters(TlsMaterial tls) {
        Parameters p = new Parameters();
        GrpcTlsConfig config = new GrpcTlsConfig(
                tls.keyManager(),
                tls.trustManager(
                        tls.identity().role(),
                        this::nodeAt,
                        Optional.empty(),
                        (_, _, message) -> LOG.warn("{}: {}", self, message)),
                true);
        GrpcConfigKeys.TLS.setConf(p, config);
        RevokedPeerFilter revoked = new RevokedPeerFilter(tls, config);
        GrpcConfigKeys.Server.setServicesCustomizer(
                p, (builder, types) -> revoked.customize(builder.intercept(new MisaddressedRpcFilter(self)), types));
        p.put(EagerCommitGrpc.IDENTITY_KEY, tls, TlsMaterial.class);
        return p;
    }

    /** Returns the node that listens at an address; empty if it is unknown. */
    private Optional<String> nodeAt(@Nullable String host, int port) {
        String address = host + ":" + port;
        if (!nodesByAddress.containsKey(address) && server != null) {
            openLineages().forEach(this::members); // after startup, only Ratis knows the addresses
        }
        return Optional.ofNullable(nodesByAddress.get(address));
    }

    /** Converts a member to a Ratis peer, and records whose certificate to expect at its address. */
    RaftPeer registerPeer(RaftMember member) {
        nodesByAddress.put(member.raft().toString(), member.nodeId());
        return toPeer(member);
    }

    // Server lifecycle

    /** Starts the server with every group that its folder holds. */
    RaftServer start(StateMachine.Registry machines) throws IOException {
        requireFreeAddress();
        RaftServer started = RaftServer.newBuilder()
                .setServerId(self)
                .setOption(RaftStorage.StartupOption.RECOVER)
                .setProperties(properties)
                .setParameters(parameters)
                .setStateMachineRegistry(machines)
                .build();
        server = started;
        started.start();
        return started;
    }

    /** Checks the port first, because Ratis exits the process if it cannot bind. */
    private void requireFreeAddress() throws IOException {
        String host = GrpcConfigKeys.Server.host(properties);
        int port = GrpcConfigKeys.Server.port(properties);
        try (ServerSocket probe = new ServerSocket()) {
            probe.setReuseAddress(true);
            probe.bind(new InetSocketAddress(host, port));
        } catch (IOException e) {
            throw new IOException(
                    "Cannot listen at %s for Raft: %s. Free the port, or configure another address."
                            .formatted(Endpoint.of(host, port), e.getMessage()),
                    e);
        }
    }

    private RaftServer requireServer() {
        RaftServer started = server;
        if (started == null) {
            throw new IllegalStateException("the Raft server of " + self + " is not started");
        }
        return started;
    }

    RaftPeerId self() {
        return self;
    }

    Endpoint address() {
        return address;
    }

    /** Adds the group of a lineage: {@code fresh} with an empty log, else with the log in its folder. */
    void addGroup(RaftGroupSpec spec, boolean fresh) throws IOException {
        RaftGroupId id = RaftGroupId.valueOf(spec.lineage());
        RaftGroup group = RaftGroup.valueOf(
                id, spec.members().stream().map(this::registerPeer).toList());
        var request = GroupManagementRequest.newAdd(clientId, self, lastCallId.incrementAndGet(), group, fresh);
        requireSuccess(requireServer().groupManagement(request));
    }

    /** Ratis takes this request as if from a leader with an empty log, and ignores it if the lineage has a leader. */
    void standForElection(UUID lineage) throws IOException {
        var header = RaftProtos.RaftRpcRequestProto.newBuilder()
                .setRequestorId(self.toByteString())
                .setReplyId(self.toByteString())
                .setRaftGroupId(RaftProtos.RaftGroupIdProto.newBuilder()
                        .setId(RaftGroupId.valueOf(lineage).toByteString()));
        var _ = requireServer()
                .startLeaderElection(RaftProtos.StartLeaderElectionRequestProto.newBuilder()
                        .setServerRequest(header)
                        .setLeaderLastEntry(RaftProtos.TermIndexProto.getDefaultInstance())
                        .build());
    }

    /** Stops the group of a lineage, and leaves its folder where it is. */
    void removeGroup(UUID lineage) throws IOException {
        RaftGroupId id = RaftGroupId.valueOf(lineage);
        var request = GroupManagementRequest.newRemove(clientId, self, lastCallId.incrementAndGet(), id, false, false);
        requireSuccess(requireServer().groupManagement(request));
    }

    long takeSnapshot(UUID lineage) throws IOException {
        var request = SnapshotManagementRequest.newCreate(
                clientId,
                self,
                RaftGroupId.valueOf(lineage),
                lastCallId.incrementAndGet(),
                settings.submitTimeout().toMillis(),
                1);
        return requireSuccess(requireServer().snapshotManagement(request)).getLogIndex();
    }

    /** Closes the clients and stops the server. */
    void close() {
        clients.keySet().forEach(this::closeClient);
        RaftServer started = server;
        if (started != null) {
            try {
                if (started.getLifeCycleState() != LifeCycle.State.CLOSED) {
                    started.close();
                }
            } catch (IOException e) {
                LOG.warn("{}: closing the Raft server failed", self, e);
            }
        }
        executor.shutdown();
    }

    // Server state

    List<UUID> openLineages() {
        List<UUID> ids = new ArrayList<>();
        requireServer().getGroupIds().forEach(id -> ids.add(id.getUuid()));
        ids.sort(Comparator.naturalOrder());
        return ids;
    }

    boolean isOpen(UUID lineage) {
        return openLineages().contains(lineage);
    }

    Optional<RaftServer.Division> division(UUID lineage) {
        RaftServer started = server;
        if (started == null) {
            return Optional.empty();
        }
        for (RaftGroupId id : started.getGroupIds()) {
            if (id.getUuid().equals(lineage)) {
                try {
                    return Optional.of(started.getDivision(id));
                } catch (IOException e) {
                    return Optional.empty();
                }
            }
        }
        return Optional.empty();
    }

    boolean isLeader(UUID lineage) {
        return division(lineage).filter(d -> d.getInfo().isLeaderReady()).isPresent();
    }

    Optional<String> leader(UUID lineage) {
        return division(lineage)
                .flatMap(d -> Optional.ofNullable(d.getInfo().getLeaderId()))
                .map(RatisNode::nodeOf);
    }

    /** Whether Ratis runs as a voter, though the members, as they are committed, have this node as a listener. */
    boolean isDemoted(UUID lineage) {
        return division(lineage)
                .filter(d -> {
                    RaftConfiguration conf = d.getRaftConf();
                    return !d.getInfo().isListener()
                            && conf.getPeer(self, RaftProtos.RaftPeerRole.LISTENER) != null
                            && conf.getPreviousPeers().isEmpty()
                            && conf.getLogEntryIndex() <= d.getRaftLog().getLastCommittedIndex();
                })
                .isPresent();
    }

    long term(UUID lineage) {
        return division(lineage).map(d -> d.getInfo().getCurrentTerm()).orElse(0L);
    }

    List<RaftMember> members(UUID lineage) {
        return division(lineage)
                .map(d -> {
                    RaftConfiguration conf = d.getRaftConf();
                    List<RaftMember> members = new ArrayList<>();
                    conf.getCurrentPeers().forEach(p -> members.add(toMember(p, true)));
                    conf.getCurrentPeers(RaftProtos.RaftPeerRole.LISTENER)
                            .forEach(p -> members.add(toMember(p, false)));
                    members.sort(Comparator.comparing(RaftMember::nodeId));
                    members.forEach(m -> nodesByAddress.put(m.raft().toString(), m.nodeId()));
                    return members;
                })
                .orElse(List.of());
    }

    SubmitException.Unavailable notOpen(UUID lineage) {
        return new SubmitException.Unavailable("Lineage " + lineage + " is not open at node " + nodeId + ".", null);
    }

    private static RaftPeer toPeer(RaftMember member) {
        return RaftPeer.newBuilder()
                .setId(member.memberId())
                .setAddress(member.raft().toString())
                .setPriority(member.priority())
                .setStartupRole(member.voter() ? RaftProtos.RaftPeerRole.FOLLOWER : RaftProtos.RaftPeerRole.LISTENER)
                .build();
    }

    private static RaftMember toMember(RaftPeer peer, boolean voter) {
        String id = peer.getId().toString();
        int hash = id.indexOf('#');
        int colon = peer.getAddress().lastIndexOf(':');
        String host = peer.getAddress().substring(0, colon);
        if (host.startsWith("[")) {
            host = host.substring(1, host.length() - 1);
        }
        return new RaftMember(
                id.substring(0, hash),
                UUID.fromString(id.substring(hash + 1)),
                Endpoint.of(host, Integer.parseInt(peer.getAddress().substring(colon + 1))),
                voter,
                peer.getPriority());
    }

    static String nodeOf(RaftPeerId id) {
        String text = id.toString();
        int hash = text.indexOf('#');
        return hash < 0 ? text : text.substring(0, hash);
    }

    // Requests

    private RaftClientRequest newRequest(UUID lineage, Message message, RaftClientRequest.Type type) {
        return RaftClientRequest.newBuilder()
                .setClientId(clientId)
                .setServerId(self)
                .setGroupId(RaftGroupId.valueOf(lineage))
                .setCallId(lastCallId.incrementAndGet())
                .setMessage(message)
                .setType(type)
                .build();
    }

    /** Submits a request to the local server, and waits up to the submit timeout. */
    RaftClientReply submitLocally(UUID lineage, Message message, RaftClientRequest.Type type) throws IOException {
        RaftClientRequest request = newRequest(lineage, message, type);
        CompletableFuture<RaftClientReply> reply = requireServer().submitClientRequestAsync(request);
        try {
            return reply.get(settings.submitTimeout().toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while waiting for Raft", e);
        } catch (ExecutionException e) {
            throw e.getCause() instanceof IOException io ? io : new IOException(e.getCause());
        } catch (TimeoutException e) {
            throw new IOException("no answer of the Raft log", e);
        }
    }

    /** Returns the lazily created client that routes requests to a lineage's leader. */
    RaftClient client(UUID lineage) throws SubmitException.Unavailable {
        RaftClient known = clients.get(lineage);
        if (known != null) {
            return known;
        }
        RaftServer.Division division = division(lineage).orElseThrow(() -> notOpen(lineage));
        List<RaftPeer> voters = new ArrayList<>(division.getRaftConf().getCurrentPeers());
        if (voters.isEmpty()) {
            throw new SubmitException.Unavailable(
                    "Node " + nodeId + " knows no voter of lineage " + lineage + " yet.", null);
        }
        RaftPeerId leader = division.getInfo().getLeaderId();
        RaftClient created = RaftClient.newBuilder()
                .setProperties(properties)
                .setParameters(parameters)
                .setRaftGroup(RaftGroup.valueOf(RaftGroupId.valueOf(lineage), voters))
                .setLeaderId(leader)
                .setRetryPolicy(RetryPolicies.retryUpToMaximumCountWithFixedSleep(
                        (int) Math.max(1, settings.submitTimeout().toMillis() / 200),
                        RatisProperties.millis(Duration.ofMillis(200))))
                .build();
        RaftClient raced = clients.putIfAbsent(lineage, created);
        if (raced != null) {
            closeQuietly(created);
            return raced;
        }
        return created;
    }

    void closeClient(UUID lineage) {
        RaftClient client = clients.remove(lineage);
        if (client != null) {
            executor.execute(() -> closeQuietly(client));
        }
    }

    /** Forgets a client that is closed already, unless a newer one has taken its place. */
    void removeClosedClient(UUID lineage, RaftClient client) {
        clients.remove(lineage, client);
    }

    private static void closeQuietly(RaftClient client) {
        try {
            client.close();
        } catch (IOException e) {
            LOG.debug("closing a Raft client failed", e);
        }
    }

    /** Runs calls that block, each on a thread of its own. */
    Executor executor() {
        return executor;
    }

    /** Returns how many retries fit into the submit timeout. */
    int maxAttempts() {
        return (int) Math.max(1, settings.submitTimeout().toMillis() / RETRY_DELAY_MILLIS);
    }

    static void sleepBeforeRetry() throws IOException {
        try {
            Thread.sleep(RETRY_DELAY_MILLIS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while waiting for a leader", e);
        }
    }

    static RaftClientReply requireSuccess(RaftClientReply reply) throws IOException {
        if (reply.isSuccess()) {
            return reply;
        }
        throw reply.getException();
    }
}
