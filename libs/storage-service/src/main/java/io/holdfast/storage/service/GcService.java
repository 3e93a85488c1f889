package io.holdfast.storage.service;

import com.google.common.collect.EvictingQueue;
import com.google.protobuf.ByteString;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.holdfast.agent.proto.v1.CollectReply;
import io.holdfast.agent.proto.v1.CollectedWork;
import io.holdfast.agent.proto.v1.CollectorGrpc;
import io.holdfast.agent.proto.v1.CollectorStatusReply;
import io.holdfast.agent.proto.v1.CollectorStatusRequest;
import io.holdfast.agent.proto.v1.EndJobsReply;
import io.holdfast.agent.proto.v1.EndJobsRequest;
import io.holdfast.agent.proto.v1.EndedJob;
import io.holdfast.agent.proto.v1.EpochNamespace;
import io.holdfast.agent.proto.v1.ExplainReply;
import io.holdfast.agent.proto.v1.ExplainRequest;
import io.holdfast.agent.proto.v1.FossilRun;
import io.holdfast.agent.proto.v1.GcOrder;
import io.holdfast.agent.proto.v1.GcStanding;
import io.holdfast.agent.proto.v1.JobReport;
import io.holdfast.agent.proto.v1.MarkRequest;
import io.holdfast.agent.proto.v1.PoolTaskRequest;
import io.holdfast.agent.proto.v1.RevokedClient;
import io.holdfast.agent.proto.v1.RunningTask;
import io.holdfast.agent.proto.v1.SweepRequest;
import io.holdfast.agent.proto.v1.VerifyReply;
import io.holdfast.agent.proto.v1.VerifyRequest;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.EndedJobPieces;
import io.holdfast.chunk.gc.CollectableStore;
import io.holdfast.chunk.gc.GcEffect;
import io.holdfast.chunk.gc.GcEvent;
import io.holdfast.chunk.gc.GcPlan;
import io.holdfast.chunk.gc.GcState;
import io.holdfast.chunk.gc.StoreVerifier;
import io.holdfast.common.ErrorText;
import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.Micros;
import io.holdfast.storage.grid.ComputeGrid;
import io.holdfast.storage.grid.TaskKind;
import io.holdfast.transport.auth.RequestContextCheck;
import io.holdfast.transport.epoch.EpochGuard;
import io.holdfast.transport.tls.PeerIdentity;
import io.holdfast.transport.wire.RpcErrors;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The gRPC service Collector over a store. An order runs in a thread of its own, one at a time; a lower epoch is refused, durably
 * (G7). The leader's facts about this site are combined with the local node's, so a leader with stale information deletes nothing.
 * Thread-safe.
 *
 * <p>The numbered G rules are defined in libs/chunk-store/GC.md.
 */
public final class GcService extends CollectorGrpc.CollectorImplBase implements AutoCloseable {
    /** The peer roles that may call this service. */
    public static final Set<String> ROLES = Set.of(PeerIdentity.NODE_ROLE);

    /** The maximum number of ids in one request. */
    public static final int MAX_IDS = 100_000;

    private static final Logger log = LoggerFactory.getLogger(GcService.class);
    private static final Duration RESULT_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);
    private static final int MAX_REASONS = 20;
    private static final Duration PROGRESS_INTERVAL = Duration.ofMillis(400);
    private static final int MAX_RECENT_RUNS = 64;

    private final CollectableStore store;
    private final StoreVerifier verifier;
    private final JobsWithOpenSessions sessions;
    private final Semaphore explainPermit = new Semaphore(1);
    private final RequestContextCheck contextCheck;
    private final UUID cluster;
    private final Function<Epoch, Local> localState;
    private final InstantSource clock;
    private @Nullable Running currentRun;
    private @Nullable CollectedWork lastResult;

    /** Detects duplicates: a GC order may arrive both directly and, later, through the grid. */
    private final Queue<UUID> recentRuns = EvictingQueue.create(MAX_RECENT_RUNS);

    private boolean markFailed;
    private boolean closed;

    /**
     * The site's state according to this storage's own node.
     *
     * @param settled whether the site is ACTIVE or STANDBY in the order's epoch
     * @param pins the names of the operations that block deletion
     */
    public record Local(boolean settled, String role, Set<String> pins) {
        public Local {
            pins = Set.copyOf(pins);
        }
    }

    private record Running(UUID run, TaskKind kind, Thread thread, CountDownLatch ended) {}

    private interface Work {
        CollectedWork run() throws IOException;
    }

    /**
     * The caller closes {@code store} and {@code verifier}.
     *
     * @param localState called with the epoch of each order
     */
    public GcService(
            CollectableStore store,
            StoreVerifier verifier,
            JobsWithOpenSessions sessions,
            EpochGuard guard,
            UUID cluster,
            Function<Epoch, Local> localState,
            InstantSource clock,
            SecurityAlarmSink alarms) {
        this.store = store;
        this.verifier = verifier;
        this.sessions = sessions;
        this.contextCheck = new RequestContextCheck(cluster, guard, alarms);
        this.cluster = cluster;
        this.localState = localState;
        this.clock = clock;
    }

    // ---- Status

    @Override
    public void collectorStatus(CollectorStatusRequest request, StreamObserver<CollectorStatusReply> replies) {
        StorageService.respond(replies, () -> {
            Epoch epoch = contextCheck.acceptStale(request.getContext()).epoch();
            return status(epoch, WireCodec.chunkIds(request.getIds(), MAX_IDS));
        });
    }

    private CollectorStatusReply status(Epoch epoch, List<ChunkId> ids) throws IOException {
        CollectableStore.GcStatus collected = store.gcStatus();
        GcState state = collected.state();
        BitSet held = new BitSet();
        BitSet inPart = new BitSet();
        for (int i = 0; i < ids.size(); i++) {
            held.set(i, store.holds(ids.get(i)));
            inPart.set(i, store.poolMembership().lacksShareOf(ids.get(i)));
        }
        Local here = localState.apply(epoch);
        CollectorStatusReply.Builder reply = CollectorStatusReply.newBuilder()
                .setStoreIncarnation(WireCodec.bytes(store.incarnation()))
                .setStoreMicros(Micros.now(clock))
                .setGraceMillis(state.config().grace().toMillis())
                .setSessions(state.sessions().size())
                .setHeld(WireCodec.bytes(held, ids.size()))
                .setInPart(WireCodec.bytes(inPart, ids.size()))
                .setRole(here.role())
                .setJobs(WireCodec.uuids(sessions.jobIds()))
                .addAllPins(new TreeSet<>(here.pins()));
        for (GcState.Run run : state.runs()) {
            CollectableStore.Count count =
                    collected.fossils().getOrDefault(run.number(), new CollectableStore.Count(0, 0));
            reply.addRuns(FossilRun.newBuilder()
                    .setNumber(run.number())
                    .setEpoch(run.epoch().encoded())
                    .setMadeMicros(run.atMicros())
                    .setSessions(run.sessions().size())
                    .setConfirmedBy(run.confirmedBy().orElse(0))
                    .setFrames(count.frames())
                    .setBytes(count.bytes()));
        }
        synchronized (this) {
            if (currentRun != null) {
                reply.setWorking(WireCodec.bytes(currentRun.run()));
            }
            if (lastResult != null) {
                reply.setLast(lastResult);
            }
            reply.setSound(collected.damagedFrames() == 0
                    && !markFailed
                    && store.poolMembership().isHealthy());
        }
        return reply.build();
    }

    @Override
    public void endJobs(EndJobsRequest request, StreamObserver<EndJobsReply> replies) {
        StorageService.respond(replies, () -> {
            var _ = contextCheck.accept(request.getContext());
            return EndJobsReply.newBuilder()
                    .addAllSent(sessions.endJobs(WireCodec.uuids(request.getJobs(), MAX_IDS)))
                    .build();
        });
    }

    // ---- Mark and sweep

    @Override
    public void mark(MarkRequest request, StreamObserver<CollectReply> replies) {
        StorageService.respond(replies, () -> {
            Epoch epoch = contextCheck.accept(request.getContext()).epoch();
            UUID run = WireCodec.uuid(request.getRun(), "run id");
            return startOrAwait(run, TaskKind.MARK, markWork(run, epoch, request), RESULT_TIMEOUT);
        });
    }

    private Work markWork(UUID run, Epoch epoch, MarkRequest request) {
        Set<ChunkId> expired = new HashSet<>(WireCodec.chunkIds(request.getExpired(), MAX_IDS));
        EndedJobPieces ended = toEndedJobPieces(request.getEndedList(), request.getRevokedList());
        return () -> mark(run, order(epoch, request.getOrder()), expired, ended);
    }

    @Override
    public void sweep(SweepRequest request, StreamObserver<CollectReply> replies) {
        StorageService.respond(replies, () -> {
            Epoch epoch = contextCheck.accept(request.getContext()).epoch();
            UUID run = WireCodec.uuid(request.getRun(), "run id");
            return startOrAwait(run, TaskKind.SWEEP, sweepWork(run, epoch, request), RESULT_TIMEOUT);
        });
    }

    private Work sweepWork(UUID run, Epoch epoch, SweepRequest request) {
        return () -> sweep(run, order(epoch, request.getOrder()), combinedStanding(epoch, request.getStanding()));
    }

    /**
     * Runs this store's part of a {@link PoolTaskRequest} from the grid, until it ends or is abandoned. Only nodes may announce
     * epochs, so the order must have exactly this storage's current epoch.
     *
     * @param self this member's id
     * @return a serialized {@link JobReport}, like each progress report
     */
    public byte[] runGridJob(String self, byte[] order, ComputeGrid.Progress progress) throws IOException {
        PoolTaskRequest request = PoolTaskRequest.parseFrom(order);
        RequestContextCheck.requireCompatible(request.getContext(), cluster, EpochNamespace.PRODUCTION);
        Epoch epoch = Epoch.decode(request.getContext().getEpoch());
        if (!epoch.equals(contextCheck.maxEpoch())) {
            throw new IOException(
                    "its order is of epoch %s, and %s is obeyed here".formatted(epoch, contextCheck.maxEpoch()));
        }
        UUID run = WireCodec.uuid(request.getRunsOrDefault(self, ByteString.EMPTY), "run id");
        Function<Duration, JobReport> step = switch (request.getOrderCase()) {
            case MARK -> gcPoller(run, TaskKind.MARK, markWork(run, epoch, request.getMark()));
            case SWEEP -> gcPoller(run, TaskKind.SWEEP, sweepWork(run, epoch, request.getSweep()));
            case VERIFY ->
                pause -> {
                    LockSupport.parkNanos(pause.toNanos());
                    return JobReport.newBuilder()
                            .setVerify(verify(run, request.getVerify()))
                            .build();
                };
            case ORDER_NOT_SET -> throw new IOException("its order is empty");
        };
        JobReport now = step.apply(Duration.ZERO);
        while (now.hasVerify() ? !now.getVerify().getEnded() : now.getCollect().getUnderWay()) {
            if (!progress.report(now.toByteArray())) {
                throw new IOException("nobody waits for it any more");
            }
            now = step.apply(PROGRESS_INTERVAL);
        }
        return now.toByteArray();
    }

    private Function<Duration, JobReport> gcPoller(UUID run, TaskKind kind, Work work) {
        return timeout -> JobReport.newBuilder()
                .setCollect(startOrAwait(run, kind, work, timeout))
                .build();
    }

    /** The mark or sweep, and the verification, that are in progress. */
    public List<RunningTask> runningTasks() {
        List<RunningTask> tasks = new ArrayList<>();
        synchronized (this) {
            if (currentRun != null) {
                CollectableStore.GcProgress now = store.gcProgress();
                tasks.add(currentRun.kind().toRunningTask(now.done(), now.total()));
            }
        }
        verifier.currentProgress()
                .ifPresent(now -> tasks.add(TaskKind.VERIFY.toRunningTask(now.bytes(), now.allBytes())));
        return tasks;
    }

    static EndedJobPieces toEndedJobPieces(List<EndedJob> jobs, List<RevokedClient> revoked) {
        Map<UUID, Optional<ChunkId>> pieces = new HashMap<>();
        for (EndedJob job : jobs) {
            pieces.put(
                    WireCodec.uuid(job.getJob(), "job id"),
                    job.getPiece().isEmpty() ? Optional.empty() : Optional.of(WireCodec.chunkId(job.getPiece())));
        }
        return new EndedJobPieces(
                pieces,
                revoked.stream()
                        .collect(Collectors.toMap(
                                one -> WireCodec.uuid(one.getClient(), "client id"),
                                RevokedClient::getUntilSecond,
                                Math::max)));
    }

    private GcEvent.Order order(Epoch epoch, GcOrder order) {
        return new GcEvent.Order(epoch, order.getLeaderMicros(), Micros.now(clock), order.getPeersSkewMillis());
    }

    private GcEvent.SyncState combinedStanding(Epoch epoch, GcStanding given) {
        Local here = localState.apply(epoch);
        Set<String> pins = new TreeSet<>(given.getPinsList());
        pins.addAll(here.pins());
        return new GcEvent.SyncState(
                given.getSettled() && here.settled(),
                here.settled() ? given.getRole() : here.role(),
                given.getOutOfSyncMillis(),
                given.getForced(),
                pins);
    }

    private CollectedWork mark(UUID run, GcEvent.Order order, Set<ChunkId> expired, EndedJobPieces ended)
            throws IOException {
        GcEffect effect;
        try {
            effect = store.runMarkPhase(order, expired, ended).getLast();
        } catch (IOException | RuntimeException e) {
            setMarkFailed(true);
            throw e;
        }
        CollectableStore.Count made = new CollectableStore.Count(0, 0);
        if (effect instanceof GcEffect.Fossilise fossils) {
            setMarkFailed(false);
            made = store.gcStatus().fossils().getOrDefault(fossils.run(), made);
        }
        return toResult(run, effect, made);
    }

    private synchronized void setMarkFailed(boolean failed) {
        markFailed = failed;
    }

    private CollectedWork sweep(UUID run, GcEvent.Order order, GcEvent.SyncState standing) throws IOException {
        CollectableStore.GcStatus before = store.gcStatus();
        GcEffect effect = store.sweep(order, standing).getLast();
        CollectableStore.GcStatus after = store.gcStatus();
        return toResult(
                run,
                effect,
                new CollectableStore.Count(
                        after.deletedFrames() - before.deletedFrames(), after.deletedBytes() - before.deletedBytes()));
    }

    private static CollectedWork toResult(UUID run, GcEffect effect, CollectableStore.Count count) {
        return switch (effect) {
            case GcEffect.Fossilise _, GcEffect.Delete _ ->
                buildResult(run, "DONE", List.of(), count.frames(), count.bytes());
            case GcEffect.Wait waits -> buildResult(run, "WAITS", waits.reasons(), 0, 0);
            case GcEffect.Refuse refuses -> buildResult(run, "REFUSED", refuses.reasons(), 0, 0);
            case GcEffect.Walk _, GcEffect.PersistFence _ ->
                throw new IllegalStateException("the last effect is " + effect);
        };
    }

    private static CollectedWork buildResult(UUID run, String outcome, List<String> reasons, long frames, long bytes) {
        return CollectedWork.newBuilder()
                .setRun(WireCodec.bytes(run))
                .setOutcome(outcome)
                .addAllReasons(reasons.subList(0, Math.min(reasons.size(), MAX_REASONS)))
                .setFrames(frames)
                .setBytes(bytes)
                .build();
    }

    /** Starts a GC order unless it was started before, and waits up to {@code timeout} for its result. */
    private CollectReply startOrAwait(UUID run, TaskKind kind, Work work, Duration timeout) {
        Running awaited;
        synchronized (this) {
            CollectedWork before = lastResult;
            if (before != null && before.getRun().equals(WireCodec.bytes(run))) {
                return CollectReply.newBuilder().setWork(before).build();
            }
            Running now = currentRun;
            if (closed || now != null && !now.run().equals(run)) {
                throw RpcErrors.unavailable(
                        now == null
                                ? "This storage is stopping"
                                : "Mark or sweep " + now.run() + " is in progress at this storage",
                        "Try again when it has ended");
            }
            if (now == null && recentRuns.contains(run)) {
                throw RpcErrors.refused("Mark or sweep " + run + " has ended, and another since", "");
            }
            if (now == null) {
                recentRuns.add(run);
                CountDownLatch ended = new CountDownLatch(1);
                now = new Running(
                        run,
                        kind,
                        Thread.ofPlatform().daemon().name("collector").unstarted(() -> run(run, work, ended)),
                        ended);
                currentRun = now;
                now.thread().start();
            }
            awaited = now;
        }
        try {
            if (awaited.ended().await(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
                synchronized (this) {
                    CollectedWork done = lastResult;
                    if (done != null && done.getRun().equals(WireCodec.bytes(run))) {
                        return CollectReply.newBuilder().setWork(done).build();
                    }
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return CollectReply.newBuilder().setUnderWay(true).build();
    }

    private void run(UUID run, Work work, CountDownLatch ended) {
        CollectedWork done;
        try {
            done = work.run();
        } catch (IOException | RuntimeException e) {
            log.warn("Collection {} failed", run, e);
            done = buildResult(run, "FAILED", List.of(ErrorText.of(e)), 0, 0);
        }
        synchronized (this) {
            lastResult = done;
            currentRun = null;
        }
        ended.countDown();
    }

    // ---- Verification

    @Override
    public void verify(VerifyRequest request, StreamObserver<VerifyReply> replies) {
        StorageService.respond(replies, () -> {
            var _ = contextCheck.acceptStale(request.getContext());
            return verify(WireCodec.uuid(request.getRun(), "run id"), request);
        });
    }

    private VerifyReply verify(UUID run, VerifyRequest request) {
        StoreVerifier.Progress now = verifier.verify(
                        run, WireCodec.chunkIds(request.getPieces(), GcClient.MAX_VERIFY_PIECES), request.getHeals())
                .orElse(null);
        if (now == null) {
            throw RpcErrors.unavailable(
                    "Another verification is in progress at this storage",
                    "Try again when it has ended; it ends automatically a minute after its command did");
        }
        return VerifyReply.newBuilder()
                .setEnded(now.ended())
                .setFrames(now.frames())
                .setBytes(now.bytes())
                .setAllBytes(now.allBytes())
                .setFound(now.found())
                .setLeft(now.left())
                .setPieces(WireCodec.bytes(now.pieces()))
                .setProblem(now.problem())
                .build();
    }

    // ---- Dry run

    @Override
    public void explain(ExplainRequest request, StreamObserver<ExplainReply> replies) {
        ServerCallStreamObserver<ExplainReply> call = (ServerCallStreamObserver<ExplainReply>) replies;
        if (!explainPermit.tryAcquire()) {
            replies.onError(RpcErrors.unavailable(
                    "A garbage collection dry run is already in progress at this storage", "Try again in a moment"));
            return;
        }
        try {
            Epoch epoch = contextCheck.acceptStale(request.getContext()).epoch();
            GcPlan.Fates fates = GcPlanCodec.fates(request, call);
            GcEvent.Order order = order(epoch, request.getOrder());
            GcPlanCodec.send(store.explain(order, combinedStanding(epoch, request.getStanding()), fates), call);
        } catch (IOException | RuntimeException e) {
            replies.onError(RpcErrors.fromHandler(e));
        } finally {
            explainPermit.release();
        }
    }

    /** Takes no more orders, and gives the one in progress a moment to end. The store stays open. */
    @Override
    public void close() {
        Running now;
        synchronized (this) {
            closed = true;
            now = currentRun;
        }
        if (now != null) {
            try {
                now.thread().join(CLOSE_TIMEOUT);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
