package io.holdfast.storage.service;

import com.google.protobuf.UnsafeByteOperations;
import io.grpc.BindableService;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.holdfast.agent.proto.v1.CloseSessionReply;
import io.holdfast.agent.proto.v1.CloseSessionRequest;
import io.holdfast.agent.proto.v1.CommitPieceReply;
import io.holdfast.agent.proto.v1.CommitPieceRequest;
import io.holdfast.agent.proto.v1.EpochNamespace;
import io.holdfast.agent.proto.v1.HaveReply;
import io.holdfast.agent.proto.v1.HaveRequest;
import io.holdfast.agent.proto.v1.InventoryEntry;
import io.holdfast.agent.proto.v1.InventoryRequest;
import io.holdfast.agent.proto.v1.KnowReply;
import io.holdfast.agent.proto.v1.KnowRequest;
import io.holdfast.agent.proto.v1.OpenSessionReply;
import io.holdfast.agent.proto.v1.OpenSessionRequest;
import io.holdfast.agent.proto.v1.OpenSessionRequest.Purpose;
import io.holdfast.agent.proto.v1.PieceReply;
import io.holdfast.agent.proto.v1.PieceRequest;
import io.holdfast.agent.proto.v1.ProveShareReply;
import io.holdfast.agent.proto.v1.ProveShareRequest;
import io.holdfast.agent.proto.v1.PutReply;
import io.holdfast.agent.proto.v1.ReadReply;
import io.holdfast.agent.proto.v1.ReadRequest;
import io.holdfast.agent.proto.v1.StorageGrpc;
import io.holdfast.agent.proto.v1.StoreStatusReply;
import io.holdfast.agent.proto.v1.StoreStatusRequest;
import io.holdfast.agent.proto.v1.TicketBody;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ChunkStore;
import io.holdfast.chunk.LogPosition;
import io.holdfast.chunk.StoreException;
import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Identifier;
import io.holdfast.storage.client.BufferPool;
import io.holdfast.storage.client.ParsedPutRequest;
import io.holdfast.storage.client.StorageClient;
import io.holdfast.storage.service.ClientBudget.Exclusive;
import io.holdfast.storage.service.ClientBudget.Kind;
import io.holdfast.transport.auth.JobTickets;
import io.holdfast.transport.auth.RequestContextCheck;
import io.holdfast.transport.epoch.EpochGuard;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.transport.wire.RpcErrors;
import io.holdfast.transport.wire.UnaryRpc;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The gRPC service Storage over a chunk store. Thread-safe; handlers block, so serve it on virtual
 * threads ({@code GrpcServerHost} does), to peers of {@link #ROLES}.
 *
 * <table>
 * <caption>Who may do what, and in which epoch</caption>
 * <tr><th>call</th><th>roles</th><th>a lower epoch</th></tr>
 * <tr><td>OpenSession BACKUP, RESTORE</td><td>agent with a {@linkplain JobTickets ticket}</td>
 * <td>refused</td></tr>
 * <tr><td>OpenSession REPLICATE</td><td>node, storage</td><td>refused</td></tr>
 * <tr><td>Have, Put, Read, CloseSession</td><td>owner of the session</td><td>served: harmless</td>
 * </tr>
 * <tr><td>CommitPiece</td><td>owner of the session</td><td>refused</td></tr>
 * <tr><td>Inventory</td><td>node, storage, operator</td><td>served</td></tr>
 * <tr><td>StoreStatus</td><td>node, storage, operator</td><td>served</td></tr>
 * <tr><td>Piece</td><td>node, storage</td><td>served</td></tr>
 * <tr><td>ProveShare</td><td>storage of the same pool</td><td>served; refused when it is to keep</td></tr>
 * </table>
 *
 * See {@link RequestContextCheck} for who may raise the epoch, and {@link ClientBudget} for per-client limits.
 */
public final class StorageService implements BindableService, JobsWithOpenSessions, AutoCloseable {
    /** The peer roles that may call this service. */
    public static final Set<String> ROLES = Set.of(
            PeerIdentity.AGENT_ROLE, PeerIdentity.NODE_ROLE, PeerIdentity.STORAGE_ROLE, PeerIdentity.OPERATOR_ROLE);

    private static final Set<String> AGENT_ROLES = Set.of(PeerIdentity.AGENT_ROLE);
    private static final Set<String> REPLICATION_ROLES = Set.of(PeerIdentity.NODE_ROLE, PeerIdentity.STORAGE_ROLE);
    private static final Set<String> INVENTORY_ROLES =
            Set.of(PeerIdentity.NODE_ROLE, PeerIdentity.STORAGE_ROLE, PeerIdentity.OPERATOR_ROLE);
    private static final Set<Purpose> BACKUP_PURPOSES = Set.of(Purpose.BACKUP);
    static final Set<Purpose> WRITE_PURPOSES = Set.of(Purpose.BACKUP, Purpose.REPLICATE);

    /** Further calls wait, because a refusal would make a backup exclude this member from its pool session. */
    private static final int MAX_CONCURRENT_CALLS = 256;

    private final ChunkStore store;
    private final Supplier<Set<String>> deviceIps;

    private final TlsMaterial tls;

    private final EpochNamespace namespace;
    private final RequestContextCheck contextCheck;
    private final JobTickets tickets;
    private final SecurityAlarmSink alarms;
    final StorageSessionRegistry sessions;
    private final PieceCommitter committer;
    private final ClientBudgets budgets;
    private final RequestTimeThrottle throttle;
    final UploadGrants grants;
    private final Semaphore callPermits = new Semaphore(MAX_CONCURRENT_CALLS, true);
    final BufferPool buffers;
    private final ScheduledExecutorService scheduler;
    private volatile Runnable budgetSaver = () -> {};

    /**
     * The caller closes {@code store}.
     *
     * @param tls this service's certificate, which tickets name
     * @param deviceIps supplies the current IPs of this storage's devices
     */
    public StorageService(
            ChunkStore store,
            EpochGuard guard,
            TlsMaterial tls,
            Supplier<Set<String>> deviceIps,
            StorageLimits limits,
            SecurityAlarmSink alarms) {
        this(store, guard, tls, deviceIps, limits, alarms, System::nanoTime);
    }

    /**
     * Serves a rehearsal's view of a store, accepting epochs of namespace DRILL and tickets signed by the sandbox.
     *
     * @param guard the sandbox's own epochs
     */
    public static StorageService forRehearsal(
            ChunkStore view,
            EpochGuard guard,
            TlsMaterial tls,
            Supplier<Set<String>> deviceIps,
            SecurityAlarmSink alarms) {
        return new StorageService(
                view, guard, tls, deviceIps, StorageLimits.DEFAULT, alarms, System::nanoTime, EpochNamespace.DRILL);
    }

    StorageService(
            ChunkStore store,
            EpochGuard guard,
            TlsMaterial tls,
            Supplier<Set<String>> deviceIps,
            StorageLimits limits,
            SecurityAlarmSink alarms,
            LongSupplier nanoClock) {
        this(store, guard, tls, deviceIps, limits, alarms, nanoClock, EpochNamespace.PRODUCTION);
    }

    private StorageService(
            ChunkStore store,
            EpochGuard guard,
            TlsMaterial tls,
            Supplier<Set<String>> deviceIps,
            StorageLimits limits,
            SecurityAlarmSink alarms,
            LongSupplier nanoClock,
            EpochNamespace namespace) {
        this.store = store;
        this.deviceIps = deviceIps;
        this.alarms = alarms;

        this.tls = tls;
        this.namespace = namespace;

        this.contextCheck = new RequestContextCheck(tls.identity().cluster(), guard, alarms, namespace);
        this.tickets = new JobTickets(tls, contextCheck, namespace, alarms, tls.clock());
        this.budgets = new ClientBudgets(
                limits,
                resource -> FreeSpace.of(store.usage(), resource),
                nanoClock,
                tls.clock().instant());
        this.throttle = new RequestTimeThrottle(budgets, alarms, LockSupport::parkNanos);
        this.sessions = new StorageSessionRegistry(
                budgets, limits.sessionIdle().toNanos(), nanoClock, this::openScopedStore, store::release, alarms);
        this.committer = new PieceCommitter(tls.identity().id(), contextCheck, sessions, alarms, nanoClock);
        this.grants = new UploadGrants(limits.grantBytes());
        this.buffers = new BufferPool(limits.putStreams());
        this.scheduler = Executors.newSingleThreadScheduledExecutor(
                Thread.ofPlatform().daemon().name("storage-sessions").factory());
        long periodMillis = Math.max(1_000, limits.sessionIdle().toMillis() / 4);
        var _ = scheduler.scheduleWithFixedDelay(sessions::expire, periodMillis, periodMillis, TimeUnit.MILLISECONDS);
        var _ = scheduler.scheduleWithFixedDelay(this::saveBudgets, 1, 1, TimeUnit.MINUTES);
        var _ = scheduler.scheduleWithFixedDelay(buffers::clear, 1, 1, TimeUnit.MINUTES);
    }

    /** Persists clients' and jobs' upload totals in a file, and loads them from it. Call before serving. */
    public void persistBudgetsTo(Path file) {
        ClientBudgetFile budgetFile = new ClientBudgetFile(file, sessions);
        budgetFile.load();
        budgets.invalidateTopSenders();
        budgetSaver = budgetFile::save;
    }

    /** Refreshes and saves the upload totals. Runs every minute. */
    void saveBudgets() {
        budgets.invalidateTopSenders();
        budgetSaver.run();
    }

    /** Ends all sessions. The store stays open. */
    @Override
    public void close() {
        scheduler.shutdownNow();
        sessions.closeAll();
        budgetSaver.run();
    }

    @Override
    public Set<UUID> jobIds() {
        return sessions.jobIds();
    }

    @Override
    public List<Long> endJobs(Collection<UUID> jobs) {
        return sessions.endJobs(jobs);
    }

    /** Call before serving. */
    public void setPoolAssignment(PoolAssignment poolAssignment) {
        committer.setPoolAssignment(poolAssignment);
    }

    /** Counts the sessions that may still commit here. A member cannot leave its pool while it has any. */
    public int writerCount() {
        if (committer.isLeavingPool()) {
            sessions.endAbandonedReplications();
        }
        return sessions.count(session -> PieceCommitter.isWriter(session.purpose, session.ticket));
    }

    /** Returns the per-client budgets, which also cover frames fetched on a client's behalf. */
    public ClientBudgets budgets() {
        return budgets;
    }

    public int openSessionCount() {
        return sessions.size();
    }

    /** Closes idle sessions now, instead of at the next periodic check. */
    void expireSessions() {
        sessions.expire();
    }

    /** Binds the generated methods, replacing Put with one that reads frames into pooled buffers. */
    @Override
    public ServerServiceDefinition bindService() {
        ServerServiceDefinition generated = new Unary().bindService();
        MethodDescriptor<ParsedPutRequest, PutReply> put = StorageGrpc.getPutMethod().toBuilder(
                        ParsedPutRequest.marshaller(buffers),
                        StorageGrpc.getPutMethod().getResponseMarshaller())
                .build();
        ServerServiceDefinition.Builder builder =
                ServerServiceDefinition.builder(generated.getServiceDescriptor().getName());
        for (ServerMethodDefinition<?, ?> method : generated.getMethods()) {
            if (!method.getMethodDescriptor().getFullMethodName().equals(put.getFullMethodName())) {
                builder.addMethod(method);
            }
        }
        return builder.addMethod(put, ServerCalls.asyncBidiStreamingCall(this::put))
                .build();
    }

    private StreamObserver<ParsedPutRequest> put(StreamObserver<PutReply> replies) {
        return new FrameUploadHandler(
                store, contextCheck, sessions, grants, alarms, PeerIdentity.current(), (ServerCallStreamObserver<
                                PutReply>)
                        replies);
    }

    interface Call<B> {
        B run() throws IOException;
    }

    /** Like {@link #respond}, within the peer's and the service's call limits. */
    private <B> void respondWithLimits(StreamObserver<B> replies, Call<B> call) {
        respond(replies, () -> {
            PeerIdentity peer = PeerIdentity.current();
            ClientBudget budget = budgets.of(peer);
            budget.acquire(Kind.CALLS, 1);
            callPermits.acquireUninterruptibly();
            try {
                return throttle.runCharged(peer, call);
            } finally {
                callPermits.release();
                budget.release(Kind.CALLS, 1);
            }
        });
    }

    static <B> void respond(StreamObserver<B> replies, Call<B> call) {
        UnaryRpc.respond(replies, call::run, e -> ErrorRedactor.toStatus(PeerIdentity.current(), e));
    }

    private final class Unary extends StorageGrpc.StorageImplBase {
        @Override
        public void openSession(OpenSessionRequest request, StreamObserver<OpenSessionReply> replies) {
            respondWithLimits(replies, () -> open(request));
        }

        @Override
        public void know(KnowRequest request, StreamObserver<KnowReply> replies) {
            respondWithLimits(replies, () -> StorageService.this.know(request));
        }

        @Override
        public void have(HaveRequest request, StreamObserver<HaveReply> replies) {
            respondWithLimits(replies, () -> StorageService.this.have(request));
        }

        @Override
        public void commitPiece(CommitPieceRequest request, StreamObserver<CommitPieceReply> replies) {
            respondWithLimits(replies, () -> committer.commit(request));
        }

        /** Exempt from the call limits: the coordinator already holds a slot, so two members could deadlock. */
        @Override
        public void proveShare(ProveShareRequest request, StreamObserver<ProveShareReply> replies) {
            respond(replies, () -> committer.proveShare(request));
        }

        @Override
        public StreamObserver<ReadRequest> read(StreamObserver<ReadReply> replies) {
            return new FrameReadHandler(
                    store, contextCheck, sessions, throttle, PeerIdentity.current(), (ServerCallStreamObserver<
                                    ReadReply>)
                            replies);
        }

        @Override
        public void closeSession(CloseSessionRequest request, StreamObserver<CloseSessionReply> replies) {
            respond(replies, () -> {
                contextCheck.acceptStale(request.getContext());
                sessions.close(WireCodec.uuid(request.getSession(), "session id"), PeerIdentity.current());
                return CloseSessionReply.getDefaultInstance();
            });
        }

        @Override
        public void inventory(InventoryRequest request, StreamObserver<InventoryEntry> replies) {
            try {
                contextCheck.acceptStale(request.getContext());
                PeerIdentity.requireCallerRole(INVENTORY_ROLES, "the inventory");
                if (request.getFromPack() < 0 || request.getFromOffset() < 0) {
                    throw RpcErrors.refused("An inventory begins at a position from 0:0 on", "");
                }
            } catch (RuntimeException e) {
                replies.onError(RpcErrors.fromHandler(e));
                return;
            }
            new InventoryHandler(
                            store,
                            new LogPosition(request.getFromPack(), request.getFromOffset()),
                            (ServerCallStreamObserver<InventoryEntry>) replies)
                    .sendWhileReady();
        }

        @Override
        public void piece(PieceRequest request, StreamObserver<PieceReply> replies) {
            respond(replies, () -> StorageService.this.piece(request));
        }

        @Override
        public void storeStatus(StoreStatusRequest request, StreamObserver<StoreStatusReply> replies) {
            respond(replies, () -> StorageService.this.storeStatus(request));
        }
    }

    private KnowReply know(KnowRequest request) throws IOException {
        contextCheck.acceptStale(request.getContext());
        try (StorageSessionRegistry.Use use =
                sessions.use(request.getSession(), PeerIdentity.current(), BACKUP_PURPOSES)) {
            List<ChunkId> pieces = WireCodec.chunkIds(request.getPieces(), JobTickets.MAX_PIECES);
            StorageSessionRegistry.Session session = use.session();
            BitSet known = session.runWalk(() -> committer.declareBasePieces(session, pieces, request.getAbsentList()));
            return KnowReply.newBuilder()
                    .setKnown(WireCodec.bytes(known, pieces.size()))
                    .build();
        }
    }

    private HaveReply have(HaveRequest request) throws IOException {
        contextCheck.acceptStale(request.getContext());
        try (StorageSessionRegistry.Use use =
                sessions.use(request.getSession(), PeerIdentity.current(), WRITE_PURPOSES)) {
            List<ChunkId> ids = WireCodec.chunkIds(request.getIds(), StorageClient.MAX_HAVE_IDS);
            return use.session().runWalk(() -> have(use.session(), ids));
        }
    }

    private StoreStatusReply storeStatus(StoreStatusRequest request) {
        contextCheck.acceptStale(request.getContext());
        PeerIdentity.requireCallerRole(INVENTORY_ROLES, "the state of a store");
        ChunkStore.Usage usage = store.usage();
        LogPosition end = store.durableEnd();
        return StoreStatusReply.newBuilder()
                .setStoreIncarnation(WireCodec.bytes(store.incarnation()))
                .setFrames(usage.frames())
                .setFreeFrames(usage.freeFrames())
                .setFrameBytes(usage.frameBytes())
                .setPacks(usage.packs())
                .setFreeBytes(usage.freeBytes())
                .setDiskBytes(usage.diskBytes())
                .setRoomBytes(usage.freeForReplication())
                .setStreams(budgets.limits.streams())
                .setFailed(store.failure().isPresent())
                .setEndPack(end.pack())
                .setEndOffset(end.offset())
                .build();
    }

    private static HaveReply have(StorageSessionRegistry.Session session, List<ChunkId> ids) throws IOException {
        BitSet missing = session.store.missing(ids);
        HaveReply.Builder reply = HaveReply.newBuilder().setMissing(WireCodec.bytes(missing, ids.size()));
        if (!session.ticket.getPool().isEmpty()) {
            BitSet shared = new BitSet();

            for (int i = 0; i < ids.size(); i++) {
                shared.set(i, !missing.get(i) && session.store.isShared(ids.get(i)));
            }
            reply.setShared(WireCodec.bytes(shared, ids.size()));
        }
        return reply.build();
    }

    private SessionScopedStore openScopedStore(UUID session, Purpose purpose, TicketBody ticket) {
        store.begin(session);
        List<ChunkId> pieces = WireCodec.chunkIds(ticket.getPieces(), JobTickets.MAX_PIECES);
        // Also without a pool map: this member then fetches the other members' chunks for a
        // restore.
        boolean pooled = !ticket.getPool().isEmpty() || store.poolMembership().isPooled();
        if (purpose == Purpose.REPLICATE) {
            return pieces.isEmpty()
                    ? SessionScopedStore.unrestricted(store, session)
                    : SessionScopedStore.forRestore(
                            store,
                            session,
                            pieces,
                            true,
                            budgets.of(PeerIdentity.current()),
                            pooled ? Optional.of(new ReentrantLock()) : Optional.empty());
        }
        ClientBudget budget = budgets.of(ticket.getAgent());
        Optional<Lock> pool = pooled ? Optional.of(budget.lock(Exclusive.POOL_READ)) : Optional.empty();
        return purpose == Purpose.RESTORE
                ? SessionScopedStore.forRestore(store, session, pieces, !ticket.getNamesOnly(), budget, pool)
                : SessionScopedStore.forBackup(
                        store, session, WireCodec.uuid(ticket.getClient(), "client id"), pieces, budget, pool);
    }

    private OpenSessionReply open(OpenSessionRequest request) {
        Purpose purpose = request.getPurpose();
        PeerIdentity peer = PeerIdentity.current();
        TicketBody ticket = switch (purpose) {
            case BACKUP, RESTORE -> {
                RequestContextCheck.requireCompatible(
                        request.getContext(), tls.identity().cluster(), namespace);
                PeerIdentity.requireCallerRole(AGENT_ROLES, "a session to " + purpose);
                // Each member of a pool serves its device; the ticket must name the same
                // map.
                requireDevice(request, request.getPool().isEmpty());
                // Before the context check, because a valid ticket carries an epoch signed
                // by a node.
                yield tickets.admit(request.getTicket(), peer, WireCodec.uuid(request.getJob(), "job id"), purpose);
            }
            case REPLICATE -> {
                PeerIdentity.requireCallerRole(REPLICATION_ROLES, "a session to REPLICATE");
                yield JobTickets.limitOf(request.getTicket());
            }
            case PURPOSE_UNSPECIFIED, UNRECOGNIZED ->
                throw RpcErrors.refused("OpenSession has no known purpose", "Say BACKUP, RESTORE or REPLICATE");
        };
        RequestContextCheck.Accepted accepted = contextCheck.accept(request.getContext());
        StorageSessionRegistry.Session session = sessions.open(
                peer,
                purpose,
                accepted.operation(),
                committer.withPoolMap(ticket, purpose, request.getPool()),
                request.getCanAsk());
        committer.admit(session, ticket);
        return OpenSessionReply.newBuilder()
                .setSession(WireCodec.bytes(session.id))
                .setAskFirst(session.needsGrants)
                .setIdleSeconds((int) budgets.limits.sessionIdle().toSeconds())
                .setStoreIncarnation(WireCodec.bytes(store.incarnation()))
                .build();
    }

    /** Refuses an identifier of another method, or one whose {@code IP:} is no device here. */
    private void requireDevice(OpenSessionRequest request, boolean standalone) {
        Identifier identifier = Identifier.parse(request.getIdentifier());
        String method = request.getPurpose() == Purpose.BACKUP ? "WRITE" : "READ";
        if (!identifier.method().equals(method)) {
            throw RpcErrors.refused(
                    "Identifier %s says %s; a session to %s needs %s"
                            .formatted(identifier, identifier.method(), request.getPurpose(), method),
                    "Correct the job's identifiers");
        }
        identifier.param("IP").filter(_ -> standalone).ifPresent(ip -> {
            Set<String> owned = deviceIps.get();
            if (owned.stream().noneMatch(own -> sameHost(own, ip))) {
                throw RpcErrors.refused(
                        "Device %s of identifier %s is not a device of this storage, which owns %s"
                                .formatted(ip, identifier, owned),
                        "Send the job to the storage that owns the device, or correct the device's resource");
            }
        });
    }

    private static boolean sameHost(String owned, String asked) {
        if (owned.equals(asked)) {
            return true;
        }
        try {
            return Endpoint.parse(owned).host().equals(Endpoint.parse(asked).host());
        } catch (FormatException e) {
            return false;
        }
    }

    private PieceReply piece(PieceRequest request) throws IOException {
        contextCheck.acceptStale(request.getContext());
        PeerIdentity.requireCallerRole(Set.of(PeerIdentity.NODE_ROLE, PeerIdentity.STORAGE_ROLE), "a backup by its id");
        ChunkId id = WireCodec.chunkId(request.getHeader());
        if (!store.holdsPiece(id)) {
            throw new StoreException.Missing("No backup " + id + " was committed here");
        }
        LogPosition end = store.durableEnd();
        byte[] frame = store.read(id);
        return PieceReply.newBuilder()
                .setFrame(UnsafeByteOperations.unsafeWrap(frame))
                .setStoreIncarnation(WireCodec.bytes(store.incarnation()))
                .setLogPack(end.pack())
                .setLogOffset(end.offset())
                .build();
    }
}
