package io.holdfast.replication.pool;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptors;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.MetadataUtils;
import io.holdfast.agent.proto.v1.RequestContext;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.EndedJobPieces;
import io.holdfast.chunk.FrameRepairer;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.folder.FolderChunkStore;
import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.PoolMap;
import io.holdfast.standard.PoolResource;
import io.holdfast.standard.Site;
import io.holdfast.storage.client.StorageClient;
import io.holdfast.storage.service.PoolAssignment;
import io.holdfast.storage.service.StorageLimits;
import io.holdfast.storage.service.StorageService;
import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.auth.RequestContextCheck;
import io.holdfast.transport.epoch.EpochGuard;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** A storage of the simulation: the real store, services and leveller, without sockets, and with a record that may lag. */
final class SimMember implements StorageClusterStateView, PoolAssignment {
    static final Epoch EPOCH = new Epoch(1, Site.LOCAL);
    private static final UUID CLUSTER = new UUID(3, 4);
    static final Supplier<RequestContext> CONTEXTS = WireCodec.contexts(CLUSTER, () -> EPOCH);
    private static final Duration YEAR = Duration.ofDays(365);
    private static final CertificateAuthority ISSUER = CertificateAuthority.createRoot(
                    CLUSTER, YEAR, InstantSource.system(), new SecureRandom())
            .createMemberIssuer("local", YEAR);
    private static final Map<String, TlsMaterial> IDENTITIES = new ConcurrentHashMap<>();
    private static final Metadata.Key<String> WHO = Metadata.Key.of("who", Metadata.ASCII_STRING_MARSHALLER);
    private static final Executor THREADS = Thread::startVirtualThread;
    private static final Channel NOWHERE =
            InProcessChannelBuilder.forName("nowhere").build();
    private static final SecurityAlarmSink ALARMS = (_, _, _) -> {};

    final String name;
    final PoolMap.Member address;
    private final PoolSimulation world;
    private final Path home;
    private int disks;
    private Set<ChunkId> left = Set.of();
    private StorageService service;
    private Server server;
    private volatile ManagedChannel channel;

    FolderChunkStore store;
    PoolRebalancer leveller;

    /** The entry of the record that it has applied. */
    volatile int applied;

    /** It keeps its sessions, and nobody reaches it. */
    volatile boolean standsStill;

    /** In the middle of a pass or a mark. */
    boolean busy;

    SimMember(String name, PoolSimulation world, Path home) {
        this.name = name;
        this.address = new PoolMap.Member(name, Endpoint.of(name + ".example", 6543));
        this.world = world;
        this.home = home;
    }

    private static TlsMaterial identity(String name) {
        try {
            return TlsMaterial.of(
                    ISSUER.enrol(PeerIdentity.STORAGE_ROLE, name, YEAR, List.of()), InstantSource.system());
        } catch (CertificateException e) {
            throw new AssertionError(e);
        }
    }

    boolean isUp() {
        return channel != null;
    }

    boolean answers() {
        return isUp() && !standsStill;
    }

    void start() throws IOException {
        EpochGuard guard = EpochGuard.openOrCreate(Files.createDirectories(home).resolve("promise"), EPOCH);
        store = FolderChunkStore.open(home.resolve("store-" + disks), new FolderChunkStore.Options(1 << 20));
        service = new StorageService(
                store,
                guard,
                IDENTITIES.computeIfAbsent(name, SimMember::identity),
                Set::of,
                StorageLimits.DEFAULT,
                ALARMS);
        service.setPoolAssignment(this);
        leveller = new PoolRebalancer(
                name,
                store,
                this,
                other -> new PoolMemberClient(world.member(other).from(name), CONTEXTS),
                world.otherSite(),
                service::writerCount,
                world::now,
                world::nanos);
        store.setPoolMembership(leveller);
        String at = InProcessServerBuilder.generateName();
        server = InProcessServerBuilder.forName(at)
                .executor(THREADS)
                .addService(service)
                .addService(new PoolService(store, leveller, Map::of, new RequestContextCheck(CLUSTER, guard, ALARMS)))
                .intercept(new ServerInterceptor() {
                    @Override
                    public <Q, A> ServerCall.Listener<Q> interceptCall(
                            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
                        PeerIdentity who = new PeerIdentity(CLUSTER, PeerIdentity.STORAGE_ROLE, headers.get(WHO));
                        return Contexts.interceptCall(
                                Context.current().withValue(PeerIdentity.CURRENT, who), call, headers, next);
                    }
                })
                .build()
                .start();
        channel = InProcessChannelBuilder.forName(at).executor(THREADS).build();
    }

    /** All that is not on its disk is gone. */
    void stop() throws IOException {
        if (isUp()) {
            left = disk();
            channel.shutdownNow();
            channel = null;
            standsStill = false;
            server.shutdownNow();
            leveller.close();
            service.close();
            store.close();
        }
    }

    void loseDisk() throws IOException {
        stop();
        disks++;
        left = Set.of();
    }

    /** The frames that it has, up or not. */
    Set<ChunkId> disk() throws IOException {
        return isUp() ? store.inventory().stream().map(ChunkStore.TailEntry::id).collect(Collectors.toSet()) : left;
    }

    /** The way to it. Before each call, something else may happen. */
    Channel from(String caller) {
        Metadata who = new Metadata();
        who.put(WHO, caller);
        return ClientInterceptors.intercept(
                new Channel() {
                    @Override
                    public <Q, A> ClientCall<Q, A> newCall(MethodDescriptor<Q, A> method, CallOptions options) {
                        world.meanwhile();
                        return (answers() ? channel : NOWHERE).newCall(method, options);
                    }

                    @Override
                    public String authority() {
                        return name;
                    }
                },
                MetadataUtils.newAttachHeadersInterceptor(who));
    }

    StorageClient storage(String caller) {
        return new StorageClient(from(caller), CONTEXTS, StorageClient.Options.DEFAULT);
    }

    @Override
    public StorageClient clientFor(PoolMap.Member member) {
        return world.member(member).storage(name);
    }

    @Override
    public Optional<PoolResource> pool() {
        PoolResource pool = world.entry(applied).pool();
        return Optional.of(pool)
                .filter(_ -> pool.member(name).isPresent() || pool.storage().equals(address.endpoint()));
    }

    @Override
    public FrameRepairer.Budget budget(UUID client) {
        return service.budgets().of(client.toString());
    }

    @Override
    public long moveRate() {
        return 1L << 40;
    }

    @Override
    public Ended endedPieces() {
        return new Ended(world.entry(applied).expired(), EndedJobPieces.NONE);
    }

    @Override
    public Set<ChunkId> confirmedPieces() {
        return Set.of();
    }

    @Override
    public Set<ChunkId> storedPieces() {
        return Set.of();
    }

    @Override
    public Set<ChunkId> sparePieces() {
        return Set.of();
    }

    @Override
    public boolean isLoaded() {
        return true;
    }

    @Override
    public PieceStatus statusOf(PieceHeader piece) {
        return PieceStatus.LISTED;
    }

    @Override
    public boolean isRevoked(PieceHeader piece) {
        return false;
    }

    @Override
    public Map<ChunkId, UUID> givenUpPieces() {
        return Map.of();
    }
}
