package io.holdfast.node.stores;

import io.holdfast.agent.proto.v1.CollectorStatusReply;
import io.holdfast.agent.proto.v1.GcOrder;
import io.holdfast.agent.proto.v1.GcStanding;
import io.holdfast.agent.proto.v1.PoolTaskRequest;
import io.holdfast.agent.proto.v1.SweepRequest;
import io.holdfast.chunk.BrokenBackups;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.EndedJobPieces;
import io.holdfast.common.LogSanitizer;
import io.holdfast.node.jobs.AgentReportTruncator;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.PoolQueries;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.DivergentJob;
import io.holdfast.replication.state.GcRun;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.ReplicationWaitRules;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.DeviceResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Micros;
import io.holdfast.standard.Site;
import io.holdfast.storage.service.GcClient;
import io.holdfast.storage.service.GcService;
import io.holdfast.storage.service.PoolTaskClient;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.WireCodec;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The active leader's clients for the garbage collectors of all stores of both sites. Each order is
 * written into the log before it is given (the lease), and its outcome after it.
 */
public final class StoreGcClients {
    /** At this clock difference or more, nothing is expired, marked or swept. */
    public static final Duration MAX_SKEW = Duration.ofMinutes(5);

    /** How long sessions may outlive their job. Normally the agent closes them before it reports. */
    private static final Duration SESSION_GRACE = Duration.ofMinutes(10);

    /** This long after a job's end, the pieces that it did not report count as garbage. */
    private static final Duration LEFTOVER_GRACE = Duration.ofHours(1);

    private static final Logger LOG = LoggerFactory.getLogger(StoreGcClients.class);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

    /** The limit per GC run. A store gives one reason for each thing that blocks it. */
    private static final int MAX_REASONS = 20;

    private final String nodeId;
    private final RaftClusterStateStore stateStore;
    private final NodeRpcClients rpcClients;
    private final InstantSource clock;
    private final UnknownJobs unknownJobs = new UnknownJobs();

    public StoreGcClients(
            String nodeId, RaftClusterStateStore stateStore, NodeRpcClients rpcClients, InstantSource clock) {
        this.nodeId = nodeId;
        this.stateStore = stateStore;
        this.rpcClients = rpcClients;
        this.clock = clock;
    }

    /**
     * One store of one site.
     *
     * @param name the storage address that identifiers use for it there: its own, or its pool's
     */
    public record Store(DeviceResource device, Site site, Endpoint endpoint, Endpoint name) {

        /** Returns the address under which, together with its site, this store's GC runs are recorded. */
        public Endpoint recordedAddress() {
            return endpoint.equals(name) ? device.storage() : endpoint;
        }
    }

    /** Returns which queried pieces all stores of a storage address hold completely; none if any store is unreachable. */
    public static BitSet completeAtAll(List<Response> responses, Endpoint name) {
        return responses.stream()
                .filter(one -> one.store().name().equals(name))
                .map(one -> one.reachable() ? one.completePieces() : new BitSet())
                .reduce((all, one) -> {
                    all.and(one);
                    return all;
                })
                .orElseGet(BitSet::new);
    }

    /**
     * A store's response to a GC status query.
     *
     * @param status empty if the store did not respond
     * @param skewMillis a lower bound on the difference between its clock and the leader's; 0 without a response
     * @param problem why it did not respond
     */
    public record Response(Store store, Optional<CollectorStatusReply> status, long skewMillis, String problem) {
        public boolean reachable() {
            return status.isPresent();
        }

        /** Returns which of the queried pieces the store has. */
        public BitSet heldPieces() {
            return WireCodec.bits(status.orElseThrow().getHeld());
        }

        /** Returns which of the queried pieces the store has completely; none while it knows of damage. */
        public BitSet completePieces() {
            BitSet proven = status.orElseThrow().getSound() ? heldPieces() : new BitSet();
            proven.andNot(WireCodec.bits(status.orElseThrow().getInPart()));
            return proven;
        }
    }

    public long nowMicros() {
        return Micros.now(clock);
    }

    /** Returns the distinct stores of all devices at both sites. */
    public static List<Store> stores(StateQueries queries) {
        Map<Endpoint, Store> stores = new LinkedHashMap<>();
        for (DeviceResource device : queries.devices()) {
            for (Site site : List.of(Site.LOCAL, Site.DR)) {
                for (Endpoint name :
                        queries.addressAt(device.storage(), site).stream().toList()) {
                    for (Endpoint at : PoolQueries.stores(queries.state(), name)) {
                        stores.putIfAbsent(at, new Store(device, site, at, name));
                    }
                }
            }
        }
        return List.copyOf(stores.values());
    }

    /** Queries the stores in parallel. {@code ids} are the PIECE frames to look for. */
    public List<Response> queryStatus(List<Store> stores, List<ChunkId> ids) throws InterruptedException {
        List<Response> responses = new ArrayList<>();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            List<Future<Response>> answers = new ArrayList<>();
            stores.forEach(store -> answers.add(threads.submit(() -> queryStatus(store, ids))));
            for (Future<Response> answer : answers) {
                responses.add(answer.get());
            }
        } catch (ExecutionException e) {
            throw new IllegalStateException("asking the collectors failed", e);
        }
        return responses;
    }

    private Response queryStatus(Store store, List<ChunkId> ids) {
        long asked = nowMicros();
        try {
            CollectorStatusReply status = rpcClients.gcClient(store.endpoint()).status(ids);
            long answered = nowMicros();
            // The store read its clock at some time between request and response.
            long there = status.getStoreMicros();
            long off = there < asked ? asked - there : Math.max(0, there - answered);
            return new Response(store, Optional.of(status), off / 1_000, "");
        } catch (RemoteException e) {
            return new Response(store, Optional.empty(), 0, String.valueOf(e.getMessage()));
        }
    }

    /** Returns the largest clock difference; empty if any store outside an abandoned site is unreachable. */
    public static OptionalLong skewMillis(List<Response> responses, Optional<Site> abandoned) {
        boolean known = responses.stream()
                .filter(s -> !abandoned.equals(Optional.of(s.store().site())))
                .allMatch(Response::reachable);
        return known && !responses.isEmpty()
                ? responses.stream().mapToLong(Response::skewMillis).max()
                : OptionalLong.empty();
    }

    public GcOrder newOrder(long skewMillis) {
        return GcOrder.newBuilder()
                .setLeaderMicros(nowMicros())
                .setPeersSkewMillis(skewMillis)
                .build();
    }

    /**
     * Returns the backup jobs that ended more than {@link #LEFTOVER_GRACE} ago, each with its piece; whatever else they
     * committed is garbage. A job without a piece may have reported a partial one, which expires by itself, or at once if its
     * client is revoked. Omits jobs for which reconciliation found two pieces, since an operator must inspect those.
     */
    public static EndedJobPieces endedJobPieces(ClusterState state, long nowMicros) {
        Set<UUID> disputed = state.divergenceReports().stream()
                .flatMap(report -> report.jobs().stream())
                .filter(job -> job.fate() == DivergentJob.Fate.CORRUPTION)
                .map(DivergentJob::job)
                .collect(Collectors.toSet());
        List<JobRecord> over = state.jobs().stream()
                .filter(job -> job.isBackup() && !disputed.contains(job.id()))
                .filter(job -> hasEndedFor(job, nowMicros, LEFTOVER_GRACE))
                .toList();
        return new EndedJobPieces(
                over.stream()
                        .collect(Collectors.toMap(
                                JobRecord::id,
                                job -> job.pieceHeader().filter(_ -> job.state().isComplete()))),
                new ReplicationWaitRules(state).revokedUntil());
    }

    private static boolean hasEndedFor(JobRecord job, long nowMicros, Duration grace) {
        return job.state() != JobState.OPEN && nowMicros - job.endedMicros() > Micros.of(grace);
    }

    /**
     * Tracks sessions of jobs that are not in the cluster state: listings, and jobs lost with a site. Their end is unknown, so
     * their time counts from when they were first seen.
     */
    public static final class UnknownJobs {
        private record JobAtStore(Endpoint store, UUID job) {}

        private final Map<JobAtStore, Long> firstSeenMicros = new HashMap<>();

        /** Returns the jobs with sessions at a store that ended more than {@link #SESSION_GRACE} ago. */
        public synchronized List<UUID> staleJobs(
                ClusterState state, Endpoint store, Collection<UUID> jobs, long nowMicros) {
            firstSeenMicros.keySet().removeIf(at -> at.store().equals(store) && !jobs.contains(at.job()));
            return jobs.stream()
                    .filter(id -> isStale(state, store, id, nowMicros))
                    .toList();
        }

        private boolean isStale(ClusterState state, Endpoint store, UUID id, long nowMicros) {
            Optional<JobRecord> job = state.job(id);
            if (job.isPresent()) {
                return hasEndedFor(job.get(), nowMicros, SESSION_GRACE);
            }
            long since = firstSeenMicros.computeIfAbsent(new JobAtStore(store, id), _ -> nowMicros);
            return nowMicros - since > Micros.of(SESSION_GRACE);
        }
    }

    /** Ends the sessions that have outlived their jobs by {@link #SESSION_GRACE}, or they would block deletion forever. */
    public void endStaleSessions(StateQueries queries, Response response) {
        List<UUID> over = unknownJobs.staleJobs(
                queries.state(),
                response.store().endpoint(),
                WireCodec.uuids(response.status().orElseThrow().getJobs(), GcService.MAX_IDS),
                nowMicros());
        if (over.isEmpty()) {
            return;
        }
        LOG.info("{} sessions at {} outlived their jobs {}", over.size(), response.store(), over);
        try {
            rpcClients.gcClient(response.store().endpoint()).endJobs(over);
        } catch (RemoteException e) {
            LOG.info("Could not end the stale sessions: {}", e.getMessage());
        }
    }

    // Orders

    /**
     * Runs a mark on the stores of one storage address, and waits.
     *
     * @return the stores at which it succeeded
     */
    public List<Store> mark(List<Store> stores, long skewMillis, Collection<ChunkId> expired)
            throws InterruptedException {
        EndedJobPieces ended = endedJobPieces(stateStore.state(), nowMicros());
        return runOnStores(
                stores,
                GcRun.Work.MARK,
                task -> task.setMark(GcClient.markOrder(newOrder(skewMillis), expired, ended)),
                (client, run) -> client.mark(run, newOrder(skewMillis), expired, ended));
    }

    /** Runs a sweep on the stores of one storage address, and waits. */
    public void sweep(List<Store> stores, long skewMillis, GcStanding standing) throws InterruptedException {
        var _ = runOnStores(
                stores,
                GcRun.Work.SWEEP,
                task -> task.setSweep(
                        SweepRequest.newBuilder().setOrder(newOrder(skewMillis)).setStanding(standing)),
                (client, run) -> client.sweep(run, newOrder(skewMillis), standing));
    }

    private interface Order {
        Optional<GcClient.Work> send(GcClient client, UUID run) throws RemoteException;
    }

    /** Sends a GC order as a task of the stores' grid, and directly to those that the grid does not reach. */
    private List<Store> runOnStores(
            List<Store> stores, GcRun.Work work, UnaryOperator<PoolTaskRequest.Builder> asTask, Order direct)
            throws InterruptedException {
        Map<Endpoint, UUID> runs = new HashMap<>();
        for (Store store : stores) {
            UUID run = UUID.randomUUID();
            stateStore.submit(new StateCommand.GcBegin(run, store.recordedAddress(), store.site(), work, nodeId), run);
            runs.put(store.endpoint(), run);
        }
        PoolTaskClient task = rpcClients
                .poolTask(runs.keySet())
                .begin(UUID.randomUUID(), asTask.apply(PoolTaskRequest.newBuilder()), runs);
        List<Callable<GcClient.Work>> jobs = new ArrayList<>();
        for (Store store : stores) {
            Order order = task.runsAt(store.endpoint()) ? (_, _) -> task.awaitGcResult(store.endpoint()) : direct;
            if (stores.size() > 1) {
                LOG.info(
                        "{} of {}: {}",
                        work,
                        store.endpoint(),
                        task.runsAt(store.endpoint()) ? "a task of the grid" : "ordered directly");
            }
            jobs.add(() -> await(store, Objects.requireNonNull(runs.get(store.endpoint())), order));
        }
        List<Store> done = new ArrayList<>();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            List<Future<GcClient.Work>> ends = threads.invokeAll(jobs);
            for (int i = 0; i < stores.size(); i++) {
                Store store = stores.get(i);
                GcClient.Work end = truncate(ends.get(i).get());
                recordOutcome(store, work, Objects.requireNonNull(runs.get(store.endpoint())), end);
                if (end.outcome().equals("DONE")) {
                    done.add(store);
                }
            }
        } catch (ExecutionException e) {
            throw e.getCause() instanceof RuntimeException known ? known : new IllegalStateException(e);
        }
        return done;
    }

    private void recordOutcome(Store store, GcRun.Work work, UUID run, GcClient.Work done) {
        stateStore.submit(new StateCommand.GcEnd(run, done.outcome(), done.reasons(), done.frames(), done.bytes()));
        LOG.info(
                "{} of the store at {}: {}, {} frames, {} bytes {}",
                work,
                store.endpoint(),
                done.outcome(),
                done.frames(),
                done.bytes(),
                done.reasons());
    }

    /** Truncates a result for the cluster state, so that a compromised storage cannot fill every node's log, disk and memory. */
    static GcClient.Work truncate(GcClient.Work result) {
        return new GcClient.Work(
                result.run(),
                AgentReportTruncator.truncateLine(result.outcome()),
                // A single reason may end in a command with many ids.
                result.reasons().size() == 1
                        ? List.of(LogSanitizer.of(result.reasons().getFirst(), BrokenBackups.MAX_CHARS))
                        : result.reasons().stream()
                                .limit(MAX_REASONS)
                                .map(AgentReportTruncator::truncateLine)
                                .toList(),
                AgentReportTruncator.clampCount(result.frames()),
                AgentReportTruncator.clampCount(result.bytes()));
    }

    private GcClient.Work await(Store store, UUID run, Order order) throws InterruptedException {
        GcClient client = rpcClients.gcClient(store.endpoint());
        try {
            Optional<GcClient.Work> done = order.send(client, run);
            while (done.isEmpty()) {
                Thread.sleep(POLL_INTERVAL);
                CollectorStatusReply status = client.status(List.of());
                done = GcClient.lastResult(status).filter(w -> w.run().equals(run));
                if (done.isEmpty() && !status.getWorking().equals(WireCodec.bytes(run))) {
                    return unsuccessfulRun(run, "UNKNOWN", "the storage was started again meanwhile");
                }
            }
            return done.get();
        } catch (RemoteException e) {
            if (e instanceof RemoteException.Refused refused) {
                stateStore.onRefusal("storage " + store.endpoint(), refused);
            }
            String outcome = switch (e) {
                case RemoteException.Refused _ -> "REFUSED";
                case RemoteException.Unavailable _ -> "FAILED";
                case RemoteException.Unknown _ -> "UNKNOWN";
            };
            return unsuccessfulRun(run, outcome, String.valueOf(e.getMessage()));
        }
    }

    private static GcClient.Work unsuccessfulRun(UUID run, String outcome, String reason) {
        return new GcClient.Work(run, outcome, List.of(reason), 0, 0);
    }
}
