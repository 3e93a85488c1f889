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
import io.holdfast.standard.Site;
import io.holdfast.storage.service.GcClient;
import io.holdfast.storage.service.GcService;
import io.holdfast.storage.service.PoolTaskClient;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.WireCodec;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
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
    private static final Duration LINGERING = Duration.ofMinutes(10);

    /** This long after a job's end, the pieces that it did not report count as garbage. */
    private static final Duration LEFT_BEHIND = Duration.ofHours(1);

    private static final Logger LOG = LoggerFactory.getLogger(StoreGcClients.class);
    private static final Duration POLL = Duration.ofMillis(500);

    /** The limit per GC run. A store gives one reason for each thing that blocks it. */
    private static final int MAX_REASONS = 20;

    private final String self;
    private final RaftClusterStateStore log;
    private final NodeRpcClients peers;
    private final InstantSource clock;
    private final UnknownJobs strangers = new UnknownJobs();

    public StoreGcClients(
            String self, RaftClusterStateStore log, NodeRpcClients peers, InstantSource clock) {
        this.self = self;
        this.log = log;
        this.peers = peers;
        this.clock = clock;
    }

    /**
     * One store of one site.
     *
     * @param name the storage address that identifiers use for it there: its own, or its pool's
     */
    public record Store(DeviceResource device, Site site, Endpoint endpoint, Endpoint name) {

        /** Returns the address under which, together with its site, this store's GC runs are recorded. */
        public Endpoint recorded() {
            return endpoint.equals(name) ? device.storage() : endpoint;
        }
    }

    /** Returns which queried pieces all stores of a storage address hold completely; none if any store is unreachable. */
    public static BitSet proven(List<Response> seen, Endpoint name) {
        return seen.stream()
                .filter(one -> one.store().name().equals(name))
                .map(one -> one.reachable() ? one.proven() : new BitSet())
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
    public record Response(
            Store store, Optional<CollectorStatusReply> status, long skewMillis, String problem) {
        public boolean reachable() {
            return status.isPresent();
        }

        /** Returns which of the queried pieces the store has. */
        public BitSet held() {
            return WireCodec.bits(status.orElseThrow().getHeld());
        }

        /** Returns which of the queried pieces the store has completely; none while it knows of damage. */
        public BitSet proven() {
            BitSet proven = status.orElseThrow().getSound() ? held() : new BitSet();
            proven.andNot(WireCodec.bits(status.orElseThrow().getInPart()));
            return proven;
        }
    }

    public long nowMicros() {
        return ChronoUnit.MICROS.between(Instant.EPOCH, clock.instant());
    }

    /** Returns the distinct stores of all devices at both sites. */
    public static List<Store> stores(StateQueries lookup) {
        List<Store> stores = new ArrayList<>();
        for (DeviceResource device : lookup.devices()) {
            for (Site site : List.of(Site.LOCAL, Site.DR)) {
                lookup.at(device.storage(), site).stream()
                        .flatMap(name ->
                                PoolQueries.stores(lookup.state(), name).stream()
                                        .map(e -> new Store(device, site, e, name)))
                        .filter(s ->
                                stores.stream().noneMatch(o -> o.endpoint().equals(s.endpoint())))
                        .forEach(stores::add);
            }
        }
        return stores;
    }

    /** Queries the stores in parallel. {@code ids} are the PIECE frames to look for. */
    public List<Response> look(List<Store> stores, List<ChunkId> ids) throws InterruptedException {
        List<Response> seen = new ArrayList<>();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            List<Future<Response>> answers = new ArrayList<>();
            stores.forEach(store -> answers.add(threads.submit(() -> look(store, ids))));
            for (Future<Response> answer : answers) {
                seen.add(answer.get());
            }
        } catch (ExecutionException e) {
            throw new IllegalStateException("asking the collectors failed", e);
        }
        return seen;
    }

    private Response look(Store store, List<ChunkId> ids) {
        long asked = nowMicros();
        try {
            CollectorStatusReply status = peers.collector(store.endpoint()).status(ids);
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
    public static OptionalLong skewMillis(List<Response> seen, Optional<Site> abandoned) {
        boolean known =
                seen.stream()
                        .filter(s -> !abandoned.equals(Optional.of(s.store().site())))
                        .allMatch(Response::reachable);
        return known && !seen.isEmpty()
                ? seen.stream().mapToLong(Response::skewMillis).max()
                : OptionalLong.empty();
    }

    public GcOrder order(long skewMillis) {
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
    public static EndedJobPieces ended(ClusterState state, long nowMicros) {
        Set<UUID> disputed =
                state.reports().stream()
                        .flatMap(report -> report.jobs().stream())
                        .filter(job -> job.fate() == DivergentJob.Fate.CORRUPTION)
                        .map(DivergentJob::job)
                        .collect(Collectors.toSet());
        List<JobRecord> over =
                state.jobs().stream()
                        .filter(job -> job.isBackup() && !disputed.contains(job.id()))
                        .filter(job -> isOver(job, nowMicros, LEFT_BEHIND))
                        .toList();
        return new EndedJobPieces(
                over.stream()
                        .collect(
                                Collectors.toMap(
                                        JobRecord::id,
                                        job ->
                                                job.pieceHeader()
                                                        .filter(_ -> job.state().isComplete()))),
                new ReplicationWaitRules(state).revokedUntil());
    }

    private static boolean isOver(JobRecord job, long nowMicros, Duration since) {
        return job.state() != JobState.OPEN
                && nowMicros - job.endedMicros() > since.toMillis() * 1_000;
    }

    /**
     * Tracks sessions of jobs that are not in the cluster state: listings, and jobs lost with a site. Their end is unknown, so
     * their time counts from when they were first seen.
     */
    public static final class UnknownJobs {
        private record At(Endpoint store, UUID job) {}

        private final Map<At, Long> since = new HashMap<>();

        /** Returns the jobs with sessions at a store that ended more than {@link #SESSION_GRACE} ago. */
        public synchronized List<UUID> over(
                ClusterState state, Endpoint store, Collection<UUID> jobs, long nowMicros) {
            since.keySet().removeIf(at -> at.store().equals(store) && !jobs.contains(at.job()));
            return jobs.stream()
                    .filter(id ->
                            state.job(id)
                                    .map(job -> isOver(job, nowMicros, LINGERING))
                                    .orElseGet(() ->
                                            nowMicros
                                                            - since.computeIfAbsent(
                                                                    new At(store, id),
                                                                    _ -> nowMicros)
                                                    > LINGERING.toMillis() * 1_000))
                    .toList();
        }
    }

    /** Ends the sessions that have outlived their jobs by {@link #SESSION_GRACE}, or they would block deletion forever. */
    public void endSessions(StateQueries lookup, Response seen) {
        List<UUID> over =
                strangers.over(
                        lookup.state(),
                        seen.store().endpoint(),
                        WireCodec.uuids(seen.status().orElseThrow().getJobs(), GcService.MAX_IDS),
                        nowMicros());
        if (over.isEmpty()) {
            return;
        }
        LOG.info("{} sessions at {} outlived their jobs {}", over.size(), seen.store(), over);
        try {
            peers.collector(seen.store().endpoint()).endJobs(over);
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
        EndedJobPieces ended = ended(log.state(), nowMicros());
        return work(
                stores,
                GcRun.Work.MARK,
                task -> task.setMark(GcClient.markOrder(order(skewMillis), expired, ended)),
                (client, run) -> client.mark(run, order(skewMillis), expired, ended));
    }

    /** Runs a sweep on the stores of one storage address, and waits. */
    public void sweep(List<Store> stores, long skewMillis, GcStanding standing)
            throws InterruptedException {
        var _ =
                work(
                        stores,
                        GcRun.Work.SWEEP,
                        task ->
                                task.setSweep(
                                        SweepRequest.newBuilder()
                                                .setOrder(order(skewMillis))
                                                .setStanding(standing)),
                        (client, run) -> client.sweep(run, order(skewMillis), standing));
    }

    private interface Order {
        Optional<GcClient.Work> give(GcClient client, UUID run) throws RemoteException;
    }

    /** Gives an order as a task of the stores' grid, and directly to those that the grid does not reach. */
    private List<Store> work(
            List<Store> stores,
            GcRun.Work work,
            UnaryOperator<PoolTaskRequest.Builder> asTask,
            Order direct)
            throws InterruptedException {
        Map<Endpoint, UUID> runs = new HashMap<>();
        for (Store store : stores) {
            UUID run = UUID.randomUUID();
            log.submit(
                    new StateCommand.GcBegin(run, store.recorded(), store.site(), work, self), run);
            runs.put(store.endpoint(), run);
        }
        PoolTaskClient task =
                peers.poolTask(runs.keySet())
                        .begin(UUID.randomUUID(), asTask.apply(PoolTaskRequest.newBuilder()), runs);
        List<Callable<GcClient.Work>> jobs = new ArrayList<>();
        for (Store store : stores) {
            Order order =
                    task.runsAt(store.endpoint())
                            ? (_, _) -> task.collected(store.endpoint())
                            : direct;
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
                GcClient.Work end = brief(ends.get(i).get());
                record(store, work, Objects.requireNonNull(runs.get(store.endpoint())), end);
                if (end.outcome().equals("DONE")) {
                    done.add(store);
                }
            }
        } catch (ExecutionException e) {
            throw e.getCause() instanceof RuntimeException known
                    ? known
                    : new IllegalStateException(e);
        }
        return done;
    }

    private void record(Store store, GcRun.Work work, UUID run, GcClient.Work done) {
        log.submit(
                new StateCommand.GcEnd(
                        run, done.outcome(), done.reasons(), done.frames(), done.bytes()));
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
    static GcClient.Work brief(GcClient.Work said) {
        return new GcClient.Work(
                said.run(),
                AgentReportTruncator.line(said.outcome()),
                // A single reason may end in a command with many ids.
                said.reasons().size() == 1
                        ? List.of(
                                LogSanitizer.of(said.reasons().getFirst(), BrokenBackups.MAX_CHARS))
                        : said.reasons().stream()
                                .limit(MAX_REASONS)
                                .map(AgentReportTruncator::line)
                                .toList(),
                AgentReportTruncator.count(said.frames()),
                AgentReportTruncator.count(said.bytes()));
    }

    private GcClient.Work await(Store store, UUID run, Order order) throws InterruptedException {
        GcClient client = peers.collector(store.endpoint());
        try {
            Optional<GcClient.Work> done = order.give(client, run);
            while (done.isEmpty()) {
                Thread.sleep(POLL);
                CollectorStatusReply status = client.status(List.of());
                done = GcClient.last(status).filter(w -> w.run().equals(run));
                if (done.isEmpty() && !status.getWorking().equals(WireCodec.bytes(run))) {
                    return ended(run, "UNKNOWN", "the storage was started again meanwhile");
                }
            }
            return done.get();
        } catch (RemoteException e) {
            return switch (e) {
                case RemoteException.Refused refused -> {
                    log.refusedBy("storage " + store.endpoint(), refused);
                    yield ended(run, "REFUSED", String.valueOf(e.getMessage()));
                }
                case RemoteException.Unavailable _ ->
                        ended(run, "FAILED", String.valueOf(e.getMessage()));
                case RemoteException.Unknown _ ->
                        ended(run, "UNKNOWN", String.valueOf(e.getMessage()));
            };
        }
    }

    private static GcClient.Work ended(UUID run, String outcome, String why) {
        return new GcClient.Work(run, outcome, List.of(why), 0, 0);
    }
}
