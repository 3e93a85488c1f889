package io.holdfast.replication.pool;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.MethodDescriptor;
import io.holdfast.agent.proto.v1.GridStanding;
import io.holdfast.agent.proto.v1.OpenSessionRequest.Purpose;
import io.holdfast.agent.proto.v1.PieceFields;
import io.holdfast.agent.proto.v1.RequestContext;
import io.holdfast.agent.proto.v1.Ticket;
import io.holdfast.agent.proto.v1.TicketBody;
import io.holdfast.chunk.BrokenBackups;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.ClientVisibleFrames;
import io.holdfast.chunk.EndedJobPieces;
import io.holdfast.chunk.Frame;
import io.holdfast.chunk.FrameKind;
import io.holdfast.chunk.FrameRepairer;
import io.holdfast.chunk.PieceHeader;
import io.holdfast.chunk.folder.FolderChunkStore;
import io.holdfast.chunk.gc.CollectableStore;
import io.holdfast.chunk.gc.GcEffect;
import io.holdfast.chunk.gc.GcEvent;
import io.holdfast.chunk.gc.GcState;
import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.replication.ship.TestFrames;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.PoolMap;
import io.holdfast.standard.PoolResource;
import io.holdfast.standard.Site;
import io.holdfast.storage.client.PoolClient;
import io.holdfast.storage.client.StorageClient;
import io.holdfast.storage.client.StorageSession;
import io.holdfast.storage.service.PoolAssignment;
import io.holdfast.storage.service.StorageLimits;
import io.holdfast.storage.service.StorageService;
import io.holdfast.transport.auth.CertificateAuthority;
import io.holdfast.transport.auth.JobTickets;
import io.holdfast.transport.auth.RequestContextCheck;
import io.holdfast.transport.epoch.EpochGuard;
import io.holdfast.transport.tls.ChannelCache;
import io.holdfast.transport.tls.GrpcServerHost;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Real stores, services and levellers of one site on loopback, with a record and another site that a test plays. No round runs by itself. */
final class TestPool implements AutoCloseable {

    static final Epoch ONE = new Epoch(1, Site.LOCAL);

    private static final UUID CLUSTER = UUID.randomUUID();
    private static final CertificateAuthority AUTHORITY = CertificateAuthority.createRoot(
                    CLUSTER, Duration.ofDays(9), InstantSource.system(), new SecureRandom())
            .createMemberIssuer("local", Duration.ofDays(9));
    private static final Map<String, TlsMaterial> IDENTITIES = new ConcurrentHashMap<>();
    private static final SecurityAlarmSink NOBODY = (_, _, _) -> {};
    private static final Supplier<RequestContext> CONTEXTS = WireCodec.contexts(CLUSTER, () -> ONE);

    private static final Endpoint NOWHERE = Endpoint.of("127.0.0.1", 1);

    private List<String> leftOut = List.of();
    private final Path folder;
    private final Map<String, Member> members = new TreeMap<>();
    private final Map<String, ChannelCache> channels = new ConcurrentHashMap<>();

    /** The frames that the other site has. */
    final Map<ChunkId, byte[]> otherSite = new ConcurrentHashMap<>();

    final Set<ChunkId> expired = ConcurrentHashMap.newKeySet();

    /** The pieces that the record names as made at this site. */
    final Set<ChunkId> stored = ConcurrentHashMap.newKeySet();

    /** Those of the expired that the other site keeps. */
    final Set<ChunkId> spare = ConcurrentHashMap.newKeySet();

    /** The pieces whose jobs the record has forgotten, and that no catalog lists. */
    final Set<ChunkId> nobodys = ConcurrentHashMap.newKeySet();

    final Set<UUID> revoked = ConcurrentHashMap.newKeySet();
    final Set<ChunkId> held = ConcurrentHashMap.newKeySet();
    private final Map<ChunkId, CatalogRecord> rows = new ConcurrentHashMap<>();
    final Map<ChunkId, UUID> givenUp = new ConcurrentHashMap<>();

    /** As the leader has it. */
    volatile PoolResource record;

    /** A pool of the first of these nodes; the others run, and wait to be named. */
    TestPool(Path folder, String... nodes) throws IOException {
        this.folder = folder;
        for (String node : nodes) {
            Member member = new Member(node);
            members.put(node, member);
            member.start();
        }
        record = PoolResource.of(at(nodes[0]).address());
    }

    final class Member implements PoolAssignment, StorageClusterStateView {
        final String node;
        FolderChunkStore store;
        PoolRebalancer leveller;
        StorageService service;
        GrpcServerHost host;
        boolean up;
        int disk;

        /** How large its disk seems to be; 0 for as large as it is. */
        volatile long diskBytes;

        /** What its node's record says while that is behind. */
        volatile PoolResource stale;

        volatile PoolService.Grid grid = Map::of;

        /** Its node has read nothing of the record yet. */
        volatile boolean booting;

        /** Told before a session reads a frame. */
        volatile Consumer<ChunkId> reads = _ -> {};

        /** What a test has added to its leveller's time. */
        volatile Duration skipped = Duration.ZERO;

        /** Runs before its rebalancer calls another member. */
        volatile Runnable beforeDial = () -> {};

        private int port;

        Member(String node) {
            this.node = node;
        }

        PoolMap.Member address() {
            return new PoolMap.Member(node, Endpoint.of("127.0.0.1", port));
        }

        void start() throws IOException {
            TlsMaterial tls = identity(PeerIdentity.STORAGE_ROLE, node);
            Path promise = folder.resolve(node + ".epoch");
            EpochGuard guard = Files.exists(promise) ? EpochGuard.open(promise) : EpochGuard.create(promise, ONE);
            store = FolderChunkStore.open(
                    folder.resolve(node + "-" + disk),
                    new FolderChunkStore.Options(1 << 20, new GcState.Config(Duration.ZERO, Duration.ofMinutes(5))));
            CollectableStore sized = sized();
            service = new StorageService(sized, guard, tls, Set::of, StorageLimits.DEFAULT, NOBODY);
            service.setPoolAssignment(this);
            leveller = new PoolRebalancer(
                    node,
                    sized,
                    this,
                    other -> {
                        beforeDial.run();
                        return new PoolMemberClient(channel(PeerIdentity.STORAGE_ROLE, node, other), CONTEXTS);
                    },
                    TestPool.this::fromOtherSite,
                    service::writerCount,
                    InstantSource.system(),
                    () -> System.nanoTime() + skipped.toNanos());
            store.setPoolMembership(leveller);
            store.setRepairer(new FrameRepairer(sized, leveller.repairSource(), piece -> budget(payer(piece))));
            host = GrpcServerHost.builder(tls)
                    .listen(new InetSocketAddress("127.0.0.1", port))
                    .service(service, StorageService.ROLES)
                    .service(
                            new PoolService(
                                    store,
                                    leveller,
                                    new PoolService.Grid() {
                                        @Override
                                        public Map<String, PoolSyncStatus> census() {
                                            return grid.census();
                                        }

                                        @Override
                                        public Optional<GridStanding> gridStatus() {
                                            return grid.gridStatus();
                                        }
                                    },
                                    new RequestContextCheck(CLUSTER, guard, NOBODY)),
                            PoolService.ROLES)
                    .start();
            port = host.port();
            up = true;
            channels.values().forEach(cache -> cache.evict(address().endpoint()));
        }

        private CollectableStore sized() {
            FolderChunkStore real = store;
            InvocationHandler handler = (_, method, arguments) -> {
                if (diskBytes > 0 && method.getName().equals("usage")) {
                    real.sync();
                    ChunkStore.Usage is = real.usage();
                    return new ChunkStore.Usage(
                            is.frames(),
                            is.frameBytes(),
                            is.packs(),
                            diskBytes - is.frameBytes(),
                            diskBytes,
                            is.freeFrames());
                }
                try {
                    Object result = method.invoke(real, arguments);
                    return result instanceof ClientVisibleFrames.Frames frames ? watched(frames) : result;
                } catch (InvocationTargetException e) {
                    throw e.getCause();
                }
            };
            return (CollectableStore) Proxy.newProxyInstance(
                    getClass().getClassLoader(), new Class<?>[] {CollectableStore.class}, handler);
        }

        private ClientVisibleFrames.Frames watched(ClientVisibleFrames.Frames frames) {
            return new ClientVisibleFrames.ForwardingFrames(frames) {
                @Override
                public byte[] read(ChunkId id) throws IOException {
                    reads.accept(id);
                    return super.read(id);
                }
            };
        }

        void kill() throws IOException {
            up = false;
            host.abort();
            leveller.close();
            service.close();
            store.close();
        }

        @Override
        public Optional<PoolResource> pool() {
            return Optional.ofNullable(stale == null ? record : stale)
                    .filter(_ -> !booting)
                    .filter(pool -> pool.member(node).isPresent()
                            || pool.storage().equals(address().endpoint()));
        }

        @Override
        public StorageClient clientFor(PoolMap.Member other) {
            return client(PeerIdentity.STORAGE_ROLE, node, other);
        }

        @Override
        public FrameRepairer.Budget budget(UUID client) {
            return service.budgets().of(client.toString());
        }

        @Override
        public long moveRate() {
            return Long.MAX_VALUE;
        }

        @Override
        public Ended endedPieces() {
            return new Ended(Set.copyOf(expired), EndedJobPieces.NONE);
        }

        @Override
        public Set<ChunkId> confirmedPieces() {
            return Set.of();
        }

        @Override
        public Set<ChunkId> storedPieces() {
            return Set.copyOf(stored);
        }

        @Override
        public BrokenBackups backupsOf(Set<ChunkId> pieces) {
            BrokenBackups backups = new BrokenBackups();
            pieces.stream()
                    .filter(rows::containsKey)
                    .forEach(id -> backups.add(rows.get(id), BrokenBackups.Kind.LISTED));
            return backups;
        }

        @Override
        public Set<ChunkId> sparePieces() {
            return Set.copyOf(spare);
        }

        @Override
        public boolean isLoaded() {
            return !booting;
        }

        @Override
        public PieceStatus statusOf(PieceHeader piece) {
            return nobodys.contains(piece.id()) ? PieceStatus.UNLISTED : PieceStatus.LISTED;
        }

        @Override
        public boolean isRevoked(PieceHeader piece) {
            return revoked.contains(piece.record().client());
        }

        @Override
        public Set<ChunkId> unexpirablePieces() {
            return revoked.isEmpty() ? Set.of() : Set.copyOf(held);
        }

        @Override
        public boolean isHeld(PieceHeader piece) {
            return held.contains(piece.id());
        }

        @Override
        public Map<ChunkId, UUID> givenUpPieces() {
            return Map.copyOf(givenUp);
        }

        /** Changes the last byte of a frame on the disk, and lets the store notice. */
        void rot(byte[] frame) throws IOException {
            String sought = new String(frame, StandardCharsets.ISO_8859_1);
            try (DirectoryStream<Path> packs =
                    Files.newDirectoryStream(folder.resolve(node + "-" + disk + "/packs"), "*.pack")) {
                for (Path pack : packs) {
                    int at = Files.readString(pack, StandardCharsets.ISO_8859_1).indexOf(sought);
                    if (at >= 0) {
                        try (RandomAccessFile file = new RandomAccessFile(pack.toFile(), "rw")) {
                            file.seek(at + frame.length - 1);
                            file.write(~frame[frame.length - 1]);
                        }
                    }
                }
            }
            assertThatThrownBy(() -> store.read(Frame.id(frame))).hasMessageContaining("damaged");
        }

        /** A mark and a sweep, with no grace, and whatever its node would pin. @return what the mark has said */
        GcEffect collect() throws IOException {
            // Not in milliseconds: a second mark within the same one would lie before the end of
            // the first.
            long now = ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now());
            GcEffect marked = store.runMarkPhase(
                            new GcEvent.Order(ONE, now, now, 0), Set.copyOf(expired), EndedJobPieces.NONE)
                    .getLast();
            var _ = store.sweep(
                    new GcEvent.Order(ONE, now + 1_000_000, now + 1_000_000, 0), GcEvent.SyncState.unfrozen("ACTIVE"));
            return marked;
        }

        long chunks() throws IOException {
            return store.inventory().stream()
                    .filter(frame -> frame.kind() == FrameKind.DATA)
                    .count();
        }
    }

    private void fromOtherSite(List<ChunkId> ids, FrameRepairer.Sink sink) throws IOException {
        for (ChunkId id : ids) {
            if (otherSite.containsKey(id)) {
                sink.accept(otherSite.get(id));
            }
        }
    }

    private static TlsMaterial identity(String role, String id) {
        return IDENTITIES.computeIfAbsent(role + id, _ -> {
            try {
                return TlsMaterial.of(AUTHORITY.enrol(role, id, Duration.ofDays(1), List.of()), InstantSource.system());
            } catch (Exception e) {
                throw new IllegalStateException(e);
            }
        });
    }

    private Channel channel(String role, String id, PoolMap.Member to) {
        return channels.computeIfAbsent(role + id, _ -> new ChannelCache(identity(role, id)))
                .channel(to.endpoint(), PeerIdentity.STORAGE_ROLE, to.node());
    }

    StorageClient client(String role, String id, PoolMap.Member to) {
        return new StorageClient(channel(role, id, to), CONTEXTS, StorageClient.Options.DEFAULT);
    }

    /** The pool as the other site's storage sees it, with something in between. */
    PoolClient through(ClientInterceptor between) {
        return new PoolClient(
                record.map(),
                member -> new StorageClient(
                        ClientInterceptors.intercept(reconnecting(member), between),
                        CONTEXTS,
                        StorageClient.Options.DEFAULT));
    }

    /** A channel that outlives a restart of the member, which closes the cached ones. */
    private Channel reconnecting(PoolMap.Member to) {
        return new Channel() {
            @Override
            public <Q, A> ClientCall<Q, A> newCall(MethodDescriptor<Q, A> method, CallOptions options) {
                return channel(PeerIdentity.STORAGE_ROLE, "d1", to).newCall(method, options);
            }

            @Override
            public String authority() {
                return to.node();
            }
        };
    }

    /** The pool as somebody sees it who has this map. */
    PoolClient client(String role, String id, PoolMap map) {
        return new PoolClient(map, member -> client(role, id, member));
    }

    Member at(String node) {
        return members.get(node);
    }

    List<Member> running() {
        return members.values().stream().filter(member -> member.up).toList();
    }

    void wish(String... nodes) {
        record = record.wish(Stream.of(nodes).map(node -> at(node).address()).toList(), PoolMap.RENDEZVOUS);
    }

    /** One member's round. */
    void pass(Member member) {
        member.pool().ifPresent(member.leveller::pollMembers);
        var _ = member.leveller.runPass();
    }

    /** The leader's round. */
    void step() {
        record = PoolSyncStatus.next(
                record,
                running().stream()
                        .collect(Collectors.toMap(member -> member.node, member -> member.leveller.syncStatus())));
    }

    /** Rounds enough for any change that can be completed. */
    void settle() {
        for (int round = 0; round < 4; round++) {
            running().forEach(this::pass);
            step();
        }
    }

    /** Rounds enough for all garbage to go. */
    void collect() throws IOException {
        for (int round = 0; round < 3; round++) {
            for (Member member : running()) {
                pass(member);
                var _ = member.collect();
            }
        }
    }

    /** An agent's session, with its storage. */
    record Job(PoolClient pool, StorageSession session) implements AutoCloseable {
        /** Sends those that are missing. */
        void send(List<byte[]> frames) throws IOException {
            BitSet missing =
                    pool.missing(session, frames.stream().map(Frame::id).toList());
            try (StorageClient.PutStream put = pool.put(session)) {
                for (int i = missing.nextSetBit(0); i >= 0; i = missing.nextSetBit(i + 1)) {
                    put.put(frames.get(i));
                }
                put.finish();
            }
        }

        List<ChunkId> commit(TestFrames.Piece piece) throws IOException {
            return pool.commitPiece(session, piece.header()).missing();
        }

        @Override
        public void close() throws IOException {
            pool.closeSession(session);
        }
    }

    /** Opens a session of the piece's client, by a ticket with the present map and its earlier pieces. */
    Job begin(TestFrames.Piece piece, List<ChunkId> before) throws IOException {
        CatalogRecord row = PieceHeader.parse(piece.header()).record();
        return open(
                piece,
                Purpose.BACKUP,
                TicketBody.newBuilder()
                        .setPieces(WireCodec.bytes(before))
                        .setMaxBytes(1L << 40)
                        .setPiece(WireCodec.bytes(row.piece()))
                        .setFields(PieceFields.newBuilder()
                                .setClient(WireCodec.bytes(row.client()))
                                .setClientName(row.clientName())
                                .setDataPiece(row.dataPiece())
                                .setType(row.type())
                                .setOwner(row.owner())
                                .setLocation(row.location())
                                .setBackupTimeMicros(row.backupTimeMicros())
                                .setExpiryMicros(row.expiryMicros())
                                .setOriginCatalog(row.originCatalog())));
    }

    /** Opens a session that may read this piece. */
    Job reading(TestFrames.Piece piece) throws IOException {
        return open(
                piece, Purpose.RESTORE, TicketBody.newBuilder().setPieces(WireCodec.bytes(Frame.id(piece.header()))));
    }

    /** A session of the piece's client that leaves out all members but these. */
    Job beginAt(TestFrames.Piece piece, String... nodes) throws IOException {
        return onlyAt(() -> begin(piece, List.of()), nodes);
    }

    /** The same for one that may read it. */
    Job readingAt(TestFrames.Piece piece, String... nodes) throws IOException {
        return onlyAt(() -> reading(piece), nodes);
    }

    /** Opens a session that may read the names in this piece. */
    Job readingNames(TestFrames.Piece piece) throws IOException {
        return open(
                piece,
                Purpose.RESTORE,
                TicketBody.newBuilder().setNamesOnly(true).setPieces(WireCodec.bytes(Frame.id(piece.header()))));
    }

    private interface Opening {
        Job open() throws IOException;
    }

    private Job onlyAt(Opening opening, String... nodes) throws IOException {
        leftOut = record.map().nodes().stream()
                .filter(node -> !List.of(nodes).contains(node))
                .toList();
        try {
            return opening.open();
        } finally {
            leftOut = List.of();
        }
    }

    /** A ticket of the piece's client, with the present map. */
    Ticket ticket(PieceHeader header, UUID job, Purpose purpose, TicketBody.Builder body) {
        UUID client = header.record().client();
        PoolMap map = record.map();
        return JobTickets.sign(
                body.setCluster(WireCodec.bytes(CLUSTER))
                        .setEpoch(ONE.encoded())
                        .setJob(WireCodec.bytes(job))
                        .setClient(WireCodec.bytes(client))
                        .setAgent(client.toString())
                        .setStorage(
                                map.nodes().size() == 1 && body.getNamesOnly()
                                        ? map.nodes().getFirst()
                                        : "named")
                        .setPurpose(purpose)
                        .setDomain(WireCodec.bytes(header.domain()))
                        .setEndMicros(JobTickets.expiryMicros(InstantSource.system()))
                        .setPool(map.print())
                        .build(),
                identity(PeerIdentity.NODE_ROLE, "l1"));
    }

    private Job open(TestFrames.Piece piece, Purpose purpose, TicketBody.Builder body) throws IOException {
        PieceHeader header = PieceHeader.parse(piece.header());
        UUID client = header.record().client();
        UUID job = purpose == Purpose.BACKUP ? header.job() : UUID.randomUUID();
        PoolMap map = record.map();
        Ticket ticket = ticket(header, job, purpose, body);
        PoolClient pool = new PoolClient(
                map,
                member -> client(
                        PeerIdentity.AGENT_ROLE,
                        client.toString(),
                        leftOut.contains(member.node()) ? new PoolMap.Member(member.node(), NOWHERE) : member));
        return new Job(
                pool,
                pool.openSession(
                        job,
                        record.storage() + (purpose == Purpose.BACKUP ? "?WRITE" : "?READ") + ":IP:127.0.0.9?/x",
                        purpose,
                        ticket));
    }

    /** A whole backup. */
    ChunkId backUp(TestFrames.Piece piece, ChunkId... before) throws IOException {
        try (Job job = begin(piece, List.of(before))) {
            job.send(piece.below());
            assertThat(job.commit(piece)).isEmpty();
        }
        rows.put(Frame.id(piece.header()), PieceHeader.parse(piece.header()).record());
        return Frame.id(piece.header());
    }

    /** Lets the other site have a piece. */
    void ship(TestFrames.Piece piece) {
        piece.below().forEach(frame -> otherSite.put(Frame.id(frame), frame));
    }

    /** Reads a piece as a restore does, and compares it. */
    void restores(TestFrames.Piece piece) throws IOException {
        List<byte[]> wanted = new ArrayList<>(List.of(piece.header(), piece.node()));
        wanted.addAll(piece.chunks());
        List<byte[]> read = new ArrayList<>();
        try (Job job = reading(piece)) {
            job.pool().read(job.session(), wanted.stream().map(Frame::id).toList(), (_, frame) -> read.add(frame));
        }
        assertThat(read).containsExactlyElementsOf(wanted);
    }

    /** What the leader is told when it asks. */
    boolean holds(TestFrames.Piece piece) throws IOException {
        return client(PeerIdentity.NODE_ROLE, "l1", record.map()).holds(UUID.randomUUID(), Frame.id(piece.header()));
    }

    @Override
    public void close() throws IOException {
        for (Member member : running()) {
            member.kill();
        }
        channels.values().forEach(ChannelCache::close);
    }
}
