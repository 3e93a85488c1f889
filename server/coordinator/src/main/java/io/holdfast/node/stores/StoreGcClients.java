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
    /** From which disagreement of clocks on nothing expires, is marked or swept. */
    public static final Duration MAX_SKEW = Duration.ofMinutes(5);

    /** How long after its end a job may still have sessions: its agent closes them before it reports. */
    private static final Duration LINGERING = Duration.ofMinutes(10);

    /** How long after a job's end what it did not report counts as left behind. */
    private static final Duration LEFT_BEHIND = Duration.ofHours(1);

    private static final Logger LOG = LoggerFactory.getLogger(StoreGcClients.class);
    private static final Duration POLL = Duration.ofMillis(500);

    /** Of one run: there is one for each thing that a store may wait for. */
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
     * @param name the address that identifiers have for it there: its own, or its pool's
     */
    public record Store(DeviceResource device, Site site, Endpoint endpoint, Endpoint name) {

        /** What its marks and sweeps are recorded under, with its site. */
        public Endpoint recorded() {
            return endpoint.equals(name) ? device.storage() : endpoint;
        }
    }

    /** Which of the ids that were asked for all stores of one name hold whole; nothing while one of them is silent. */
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
     * What its collector said.
     *
     * @param status empty when it did not answer
     * @param skewMillis how far its clock is off the leader's, at least; 0 when it did not answer
     * @param problem why it did not answer
     */
    public record Response(
            Store store, Optional<CollectorStatusReply> status, long skewMillis, String problem) {
        public boolean reachable() {
            return status.isPresent();
        }

        /** Which of the ids that were asked for it holds. */
        public BitSet held() {
            return WireCodec.bits(status.orElseThrow().getHeld());
        }

        /** Which of them it holds whole, as far as it knows: nothing while it knows of damage. */
        public BitSet proven() {
            BitSet proven = status.orElseThrow().getSound() ? held() : new BitSet();
            proven.andNot(WireCodec.bits(status.orElseThrow().getInPart()));
            return proven;
        }
    }

    public long nowMicros() {
        return ChronoUnit.MICROS.between(Instant.EPOCH, clock.instant());
    }

    /** Every store that is mapped. */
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

    /** Asks all of them at once; {@code ids} are PIECE frames to be looked for. */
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
            // Its clock was read at some moment between the two.
            long there = status.getStoreMicros();
            long off = there < asked ? asked - there : Math.max(0, there - answered);
            return new Response(store, Optional.of(status), off / 1_000, "");
        } catch (RemoteException e) {
            return new Response(store, Optional.empty(), 0, String.valueOf(e.getMessage()));
        }
    }

    /** The largest disagreement of clocks; empty while a store that matters does not answer. */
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
     * The backups that have been over for {@link #LEFT_BEHIND}, each with the piece it made: whatever else it has
     * committed is garbage. One that made none may have reported a part piece; those end by themselves, and at once where its client is revoked. Left out are those of which a return has found two pieces: people look into them.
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
     * Jobs with sessions that the cluster state does not know: listings, which stand in no record, and what was lost with a site.
     * Nobody can say when they are over, so it counts since when they were seen.
     */
    public static final class UnknownJobs {
        private record At(Endpoint store, UUID job) {}

        private final Map<At, Long> since = new HashMap<>();

        /** Which of the jobs that have sessions at a store have been over for {@link #LINGERING}. */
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

    /** Ends sessions whose jobs have been over for {@link #LINGERING}: they would keep garbage for ever. */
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
            LOG.info("They were not ended: {}", e.getMessage());
        }
    }

    // ---------------------------------------------------------------- orders

    /** Marks the stores of one name, and waits for the end. @return those at which it was done */
    public List<Store> mark(List<Store> stores, long skewMillis, Collection<ChunkId> expired)
            throws InterruptedException {
        EndedJobPieces ended = ended(log.state(), nowMicros());
        return work(
                stores,
                GcRun.Work.MARK,
                task -> task.setMark(GcClient.markOrder(order(skewMillis), expired, ended)),
                (client, run) -> client.mark(run, order(skewMillis), expired, ended));
    }

    /** Sweeps the stores of one name, and waits for the end. */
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

    /** What goes into the cluster state: one stolen storage must not fill the log, the disks and the memory of all nodes. */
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
