package io.holdfast.agent.service;

import static io.holdfast.transport.wire.UnaryRpc.respond;

import io.grpc.Channel;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.holdfast.agent.MethodHost;
import io.holdfast.agent.child.ChildProcessJobRunner;
import io.holdfast.agent.child.StreamMethods;
import io.holdfast.agent.files.FilesMethod;
import io.holdfast.agent.files.PieceListingJob;
import io.holdfast.agent.files.SnapshotMethod;
import io.holdfast.agent.files.VolumeMethod;
import io.holdfast.agent.find.FileNameIndex;
import io.holdfast.agent.find.IndexSearch;
import io.holdfast.agent.method.Method;
import io.holdfast.agent.method.MethodRegistry;
import io.holdfast.agent.orders.DownloadPermit;
import io.holdfast.agent.orders.OwnerPermitCrypto;
import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.piece.PieceKey;
import io.holdfast.agent.piece.RemoteStorage;
import io.holdfast.agent.plan.Isolations;
import io.holdfast.agent.proto.v1.AcknowledgeReply;
import io.holdfast.agent.proto.v1.AcknowledgeRequest;
import io.holdfast.agent.proto.v1.ActionOrder;
import io.holdfast.agent.proto.v1.ActionReply;
import io.holdfast.agent.proto.v1.CancelReply;
import io.holdfast.agent.proto.v1.CancelRequest;
import io.holdfast.agent.proto.v1.CompareOrder;
import io.holdfast.agent.proto.v1.CompareReply;
import io.holdfast.agent.proto.v1.DescribeReply;
import io.holdfast.agent.proto.v1.DescribeRequest;
import io.holdfast.agent.proto.v1.DiscoverReply;
import io.holdfast.agent.proto.v1.DiscoverRequest;
import io.holdfast.agent.proto.v1.DownloadOrder;
import io.holdfast.agent.proto.v1.DownloadReply;
import io.holdfast.agent.proto.v1.ErrorDetail;
import io.holdfast.agent.proto.v1.FindOrder;
import io.holdfast.agent.proto.v1.FindReply;
import io.holdfast.agent.proto.v1.Grant;
import io.holdfast.agent.proto.v1.IsolateOrder;
import io.holdfast.agent.proto.v1.JobEvent;
import io.holdfast.agent.proto.v1.JobOrder;
import io.holdfast.agent.proto.v1.LendOrder;
import io.holdfast.agent.proto.v1.ListEntry;
import io.holdfast.agent.proto.v1.ListOrder;
import io.holdfast.agent.proto.v1.MediaAgentGrpc;
import io.holdfast.agent.proto.v1.OpenSessionRequest.Purpose;
import io.holdfast.agent.proto.v1.PushReply;
import io.holdfast.agent.proto.v1.PushRequest;
import io.holdfast.agent.proto.v1.QueryReply;
import io.holdfast.agent.proto.v1.QueryRequest;
import io.holdfast.agent.proto.v1.RequestContext;
import io.holdfast.agent.proto.v1.TicketBody;
import io.holdfast.agent.push.PackageReceiver;
import io.holdfast.agent.rescue.RescueMethod;
import io.holdfast.agent.rescue.RescueSystem;
import io.holdfast.agent.stream.HookRunner;
import io.holdfast.agent.stream.StreamMethod;
import io.holdfast.agent.stream.UndoFolder;
import io.holdfast.agent.tree.ChangeLister;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.ClientKeys;
import io.holdfast.common.ErrorText;
import io.holdfast.common.Retry;
import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Source;
import io.holdfast.storage.client.StorageTarget;
import io.holdfast.transport.auth.JobTickets;
import io.holdfast.transport.auth.RequestContextCheck;
import io.holdfast.transport.epoch.EpochGuard;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.tls.TlsMaterial;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.RpcErrors;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.LoggerFactory;

/**
 * The MediaAgent gRPC service: identifies the agent and runs the jobs that nodes order. Thread-safe.
 *
 * <p>A job runs on its own threads and outlives the call that ordered it. Its outcome is made durable before it is reported,
 * and is kept until acknowledged. Repeating a job order attaches to the job or returns its outcome, even after a restart.
 *
 * <p>At most {@value AgentJobRunner#MAX_RUNNING_JOBS} jobs run at once, plus as many restores of other clients' pieces, which might never end.
 * Further jobs queue, except for WAL shipping. Beyond {@value AgentJobRunner#MAX_OPEN_JOBS} open jobs, orders fail with UNAVAILABLE.
 *
 * <p>Orders are accepted only from peers of role {@code node} in the current epoch. A job passes its order's epoch to the
 * storage, which rejects it once it is stale.
 */
public final class MediaAgentService extends MediaAgentGrpc.MediaAgentImplBase implements AutoCloseable {
    private static final long EVENT_INTERVAL_MILLIS = 250;
    static final Set<String> ROLES = Set.of(PeerIdentity.NODE_ROLE);

    private final Options options;
    private final RequestContextCheck contextCheck;
    private final JobTaskFactory taskFactory;
    private final AgentJobRunner jobs;
    private final ChildProcessJobRunner childRunner;
    private final FileNameIndex fileNameIndex;

    private final MethodRegistry methods;
    private final PackageReceiver packageReceiver;
    private final Isolations isolations;
    private final PlanActions planActions;
    private final Thread undoExpiry;

    /**
     * The agent's identity and settings.
     *
     * @param listen the agent's address, which a job order's identifiers must name; for a wildcard host, only the port must match
     * @param guard tracks the highest accepted epoch
     * @param tls the agent's certificate and key, which also open grants
     * @param keys the client's current encryption keys
     * @param storageChannels returns a channel for a storage's endpoint and id; this service does not close it
     * @param workers the number of threads per job
     * @param childHeapBytes the heap limit of each process that reads another client's piece
     */
    public record Options(
            PeerIdentity identity,
            Supplier<Endpoint> listen,
            EpochGuard guard,
            SecurityAlarmSink alarms,
            TlsMaterial tls,
            Supplier<ClientKeys> keys,
            BiFunction<Endpoint, String, Channel> storageChannels,
            Path dataDir,
            int workers,
            long childHeapBytes,
            String version,
            InstantSource clock) {}

    /** Creates a service with the built-in methods. Jobs interrupted by a crash are recorded as failed. */
    public MediaAgentService(Options options) throws IOException {
        this(options, List.of());
    }

    public MediaAgentService(Options options, List<Method> extraMethods) throws IOException {
        this.options = options;
        this.contextCheck = new RequestContextCheck(options.identity().cluster(), options.guard(), options.alarms());
        Files.createDirectories(cacheFolder());
        FilesMethod files = new FilesMethod(options.version(), cacheFolder(), options.workers(), options.clock());
        Path home = options.dataDir();
        Method snap = new SnapshotMethod(files, home.resolve("snapshots"), options.clock());
        List<Method> more = new ArrayList<>(List.of(new VolumeMethod(snap, files, home)));
        Optional<RescueSystem> rescueSystem = RescueSystem.detect();
        more.add(new RescueMethod(files, home, rescueSystem));
        more.addAll(extraMethods);
        more.addAll(StreamMethods.builtIn(home, options.version()));
        // The order in which providers are found depends on the class path.
        more.sort(Comparator.comparingInt(method -> Source.BUILT_IN.indexOf(method.name())));
        VolumeMethod.clearLeftovers(home);
        this.methods = new MethodRegistry(new VolumeMethod(files, files, home), more);
        this.fileNameIndex = new FileNameIndex(options.dataDir().resolve("names"), options.keys(), options.clock());
        JobStateStore jobStateStore = JobStateStore.open(options.dataDir().resolve("jobs"));
        MethodHost host = new MethodHost(options.version(), options.dataDir(), options.workers(), options.clock());
        this.childRunner = new ChildProcessJobRunner(host, options.tls().folder(), options.childHeapBytes());
        this.isolations = new Isolations(home);
        this.taskFactory = new JobTaskFactory(
                options,
                methods,
                new HookedBackupRunner(new HookRunner(options.dataDir().resolve("hooks")), jobStateStore),
                childRunner,
                isolations,
                rescueSystem.isPresent());
        this.planActions = new PlanActions(home, isolations, childRunner);
        this.jobs = new AgentJobRunner(jobStateStore, taskFactory);
        this.packageReceiver = new PackageReceiver(host, options.tls(), methods, jobs);
        this.undoExpiry = Thread.ofVirtual().name("undo-expiry").start(this::expireUndoFolders);
    }

    PackageReceiver packageReceiver() {
        return packageReceiver;
    }

    private Path cacheFolder() {
        return options.dataDir().resolve("cache");
    }

    @Override
    public void describe(DescribeRequest request, StreamObserver<DescribeReply> reply) {
        respond(reply, () -> {
            contextCheck.acceptStale(request.getContext());
            PeerIdentity.requireCallerRole(ROLES, "who an agent is");
            DescribeReply.Builder agent = DescribeReply.newBuilder();
            for (String name : List.of("READ", "WRITE", "LIST")) {
                agent.addMethodsBuilder().setName(name).setVersion(options.version());
            }
            for (Method one : methods.all()) {
                agent.addMethodsBuilder().setName(one.name()).setVersion(one.version());
            }
            return agent.setCluster(WireCodec.bytes(options.identity().cluster()))
                    .setRole(options.identity().role())
                    .setId(options.identity().id())
                    .setMaxEpoch(options.guard().max().encoded())
                    .setSavesFirst(true)
                    .setVersion(options.version())
                    .setCanAsk(true)
                    .build();
        });
    }

    @Override
    public void query(QueryRequest request, StreamObserver<QueryReply> reply) {
        respond(reply, () -> {
            contextCheck.acceptStale(request.getContext());
            PeerIdentity.requireCallerRole(ROLES, "what an agent can do");
            return packageReceiver.query(request);
        });
    }

    @Override
    public void push(PushRequest request, StreamObserver<PushReply> reply) {
        respond(reply, () -> {
            PeerIdentity.requireCallerRole(ROLES, "pushing a method");
            contextCheck.accept(request.getContext());
            return packageReceiver.push(request);
        });
    }

    @Override
    public void run(JobOrder order, StreamObserver<JobEvent> events) {
        AgentJob job;
        try {
            PeerIdentity.requireCallerRole(ROLES, "ordering a job");
            Epoch epoch = contextCheck.accept(order.getContext()).epoch();
            job = jobs.findOrStartJob(order, epoch);
        } catch (IOException | RuntimeException e) {
            events.onError(RpcErrors.fromHandler(e));
            return;
        }
        ServerCallStreamObserver<JobEvent> call = (ServerCallStreamObserver<JobEvent>) events;
        ReplyStream<JobEvent> stream = new ReplyStream<>(call);
        Thread.ofVirtual().name("watch-" + job.id()).start(() -> {
            try {
                job.watch(stream::send, EVENT_INTERVAL_MILLIS);
                stream.complete();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
    }

    @Override
    public void acknowledge(AcknowledgeRequest request, StreamObserver<AcknowledgeReply> reply) {
        respond(reply, () -> {
            PeerIdentity.requireCallerRole(ROLES, "acknowledging a job");
            contextCheck.accept(request.getContext());
            jobs.forget(WireCodec.uuid(request.getJob(), "job id"));
            return AcknowledgeReply.getDefaultInstance();
        });
    }

    @Override
    public void cancel(CancelRequest request, StreamObserver<CancelReply> reply) {
        respond(reply, () -> {
            PeerIdentity.requireCallerRole(ROLES, "cancelling a job");
            contextCheck.accept(request.getContext());
            boolean wasRunning = jobs.cancel(WireCodec.uuid(request.getJob(), "job id"), request.getReason());
            return CancelReply.newBuilder().setWasRunning(wasRunning).build();
        });
    }

    @Override
    public void list(ListOrder order, StreamObserver<ListEntry> entries) {
        ReplyStream<ListEntry> stream = new ReplyStream<>((ServerCallStreamObserver<ListEntry>) entries);
        Endpoint storage;
        Epoch epoch;
        PieceKey key = taskFactory.pieceKey(order.hasGrant(), order.getGrant());
        ChunkId header;
        TicketBody ticket;
        UUID job;
        try {
            PeerIdentity.requireCallerRole(ROLES, "listing a backup");
            epoch = contextCheck.accept(order.getContext()).epoch();
            ticket = JobTickets.parseUnverified(order.getTicket());
            job = WireCodec.uuid(ticket.getJob(), "job id");

            Identifier input = Identifier.parse(order.getInput());
            JobTaskFactory.requireDirection(input, "READ", "input of a list");
            storage = JobTaskFactory.requireStorage(input, "input");
            header = WireCodec.chunkId(order.getPieceHeader());
        } catch (RuntimeException e) {
            entries.onError(RpcErrors.fromHandler(e));
            return;
        }
        StreamedAnswer<ListEntry> listing = (_, monitor, each) -> {
            StorageTarget target = taskFactory.storageTarget(storage, ticket, epoch);
            try (RemoteStorage session =
                    RemoteStorage.open(target, job, order.getInput(), Purpose.RESTORE, order.getTicket())) {
                if (order.hasGrant()) {
                    childRunner.list(order, key, session, monitor, each);
                } else {
                    new PieceListingJob(key, session, each).run(header, order.getPath(), order.getRecursive());
                }
            }
        };
        Thread.ofVirtual().name("list-" + job).start(() -> send(listing, epoch, stream));
    }

    @Override
    public void lend(LendOrder order, StreamObserver<Grant> reply) {
        respond(reply, () -> {
            PeerIdentity.requireCallerRole(ROLES, "lending a backup");
            contextCheck.accept(order.getContext());
            return OwnerPermitCrypto.issueGrant(order, options.keys().get(), options.tls());
        });
    }

    @Override
    public void find(FindOrder order, StreamObserver<FindReply> replies) {
        respondWithStream("finding names", order.getContext(), replies, (epoch, _, send) -> {
            IndexSearch.Result found = fileNameIndex.find(order, store -> taskFactory.openSession(store, epoch));
            send.accept(FindReply.newBuilder().setSummary(found.summary()).build());
            found.paths()
                    .forEach(path ->
                            send.accept(FindReply.newBuilder().setPath(path).build()));
        });
    }

    @Override
    public void compare(CompareOrder order, StreamObserver<CompareReply> replies) {
        respondWithStream("comparing backups", order.getContext(), replies, (epoch, monitor, send) -> {
            try (var older = taskFactory.openPiece(order.getOlder(), epoch, monitor);
                    var newer = taskFactory.openPiece(order.getNewer(), epoch, monitor)) {
                ChangeLister.run(order, older.piece(), newer.piece(), send);
            }
        });
    }

    @Override
    public void download(DownloadOrder order, StreamObserver<DownloadReply> replies) {
        respondWithStream("downloading", order.getContext(), replies, (epoch, monitor, send) -> {
            DownloadPermit permit = DownloadPermit.verify(order, options.tls());
            try (var own = taskFactory.openPiece(order.getPiece(), epoch, monitor)) {
                DownloadWriter.run(permit, own.piece(), send);
            }
        });
    }

    @Override
    public void act(ActionOrder order, StreamObserver<ActionReply> reply) {
        respondWithStream(
                "running a plan's action",
                order.getContext(),
                reply,
                (_, _, send) -> send.accept(planActions.start(order).join()));
    }

    @Override
    public void isolate(IsolateOrder order, StreamObserver<ActionReply> reply) {
        respondWithStream(
                "isolating a test",
                order.getContext(),
                reply,
                (_, monitor, send) -> isolations.hold(order, monitor, send));
    }

    @Override
    public void discover(DiscoverRequest request, StreamObserver<DiscoverReply> reply) {
        respondWithStream(
                "listing sources",
                request.getContext(),
                reply,
                (_, _, send) -> send.accept(discover(request.getMethod())));
    }

    private DiscoverReply discover(String name) {
        DiscoverReply.Builder reply = DiscoverReply.newBuilder();
        try {
            if (!(methods.findByName(name).orElse(null) instanceof StreamMethod method)) {
                return reply.setProblem("This agent has no such method").build();
            }
            Map<String, String> ids = method.discover();
            return reply.addAllNames(ids.keySet()).putAllIds(ids).build();
        } catch (IOException e) {
            return reply.setProblem(ErrorText.of(e)).build();
        }
    }

    private interface StreamedAnswer<T> {
        void send(Epoch epoch, JobMonitor monitor, Consumer<T> replies) throws IOException, InterruptedException;
    }

    /** Authorizes a streaming call and serves it on a new thread. */
    private <T> void respondWithStream(
            String operation, RequestContext context, StreamObserver<T> replies, StreamedAnswer<T> answer) {
        ReplyStream<T> stream = new ReplyStream<>((ServerCallStreamObserver<T>) replies);
        try {
            PeerIdentity.requireCallerRole(ROLES, operation);
            Epoch epoch = contextCheck.accept(context).epoch();
            Thread.ofVirtual().name(operation).start(() -> send(answer, epoch, stream));
        } catch (RuntimeException e) {
            stream.fail(e);
        }
    }

    private static <T> void send(StreamedAnswer<T> answer, Epoch epoch, ReplyStream<T> stream) {
        try {
            answer.send(epoch, stream.monitor, reply -> sendEntry(stream, reply));
            stream.complete();
        } catch (IOException | InterruptedException | RuntimeException e) {
            stream.fail(toRpcError(e));
        }
    }

    private static <T> void sendEntry(ReplyStream<T> stream, T entry) {
        try {
            if (!stream.send(entry)) {
                throw new CancellationException("the caller has disconnected");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CancellationException("interrupted");
        }
    }

    /** Maps a storage or job failure to an error whose message reaches the caller. */
    private static Throwable toRpcError(Exception e) {
        return switch (e) {
            case RemoteException.Refused refused -> RpcErrors.status(refused.code(), ErrorText.of(e), "");
            case RemoteException _ -> RpcErrors.unavailable(ErrorText.of(e), "");
            case PieceListingJob.NotFound _ -> RpcErrors.status(ErrorDetail.Code.NOT_FOUND, ErrorText.of(e), "");
            case JobFailed _ -> RpcErrors.refused(ErrorText.of(e), "");
            default -> e;
        };
    }

    /** Stops the running jobs, and waits a limited time for their failed outcomes to become durable. */
    @Override
    public void close() {
        List<AgentJob> stopping = jobs.stop();
        undoExpiry.interrupt();
        fileNameIndex.close();
        AgentJobRunner.awaitEnd(stopping);
    }

    private void expireUndoFolders() {
        do {
            try {
                // The folders are dated by the file system, and so by the machine's own clock.
                UndoFolder.expire(options.dataDir(), methods, Instant.now());
            } catch (IOException e) {
                LoggerFactory.getLogger(MediaAgentService.class)
                        .warn("expired undo folders are not deleted: {}", e.getMessage());
            }
        } while (Retry.trySleep(Duration.ofHours(1)));
    }
}
