package io.holdfast.node.stores;

import io.holdfast.agent.proto.v1.CollectorStatusReply;
import io.holdfast.agent.proto.v1.GcOrder;
import io.holdfast.agent.proto.v1.GcStanding;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.EndedJobs;
import io.holdfast.node.jobs.AgentWords;
import io.holdfast.node.state.ClusterLog;
import io.holdfast.node.state.Peers;
import io.holdfast.node.state.Pools;
import io.holdfast.node.state.RecordView;
import io.holdfast.replication.state.Awaited;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.Command;
import io.holdfast.replication.state.DivergentJob;
import io.holdfast.replication.state.GcRun;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.standard.DeviceResource;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Site;
import io.holdfast.storage.client.CollectorClient;
import io.holdfast.storage.service.CollectorService;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.Wire;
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
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The collectors of all stores of both sites, as the active leader orders them about. Each order is
 * written into the log before it is given (the lease), and its outcome after it.
 */
public final class StoreCollectors {
    /** From which disagreement of clocks on nothing expires, is marked or swept. */
    public static final Duration MAX_SKEW = Duration.ofMinutes(5);

    /** How long after its end a job may still have sessions: its agent closes them before it reports. */
    private static final Duration LINGERING = Duration.ofMinutes(10);

    /** How long after a job's end what it did not report counts as left behind. */
    private static final Duration LEFT_BEHIND = Duration.ofHours(1);

    private static final Logger LOG = LoggerFactory.getLogger(StoreCollectors.class);
    private static final Duration POLL = Duration.ofMillis(500);

    /** Of one run: there is one for each thing that a store may wait for. */
    private static final int MAX_REASONS = 20;

    private final String self;
    private final ClusterLog log;
    private final Peers peers;
    private final InstantSource clock;
    private final Strangers strangers = new Strangers();

    public StoreCollectors(String self, ClusterLog log, Peers peers, InstantSource clock) {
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
    public static BitSet proven(List<Seen> seen, Endpoint name) {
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
    public record Seen(
            Store store, Optional<CollectorStatusReply> status, long skewMillis, String problem) {
        public boolean reachable() {
            return status.isPresent();
        }

        /** Which of the ids that were asked for it holds. */
        public BitSet held() {
            return Wire.bits(status.orElseThrow().getHeld());
        }

        /** Which of them it holds whole, as far as it knows: nothing while it knows of damage. */
        public BitSet proven() {
            BitSet proven = status.orElseThrow().getSound() ? held() : new BitSet();
            proven.andNot(Wire.bits(status.orElseThrow().getInPart()));
            return proven;
        }
    }

    public long nowMicros() {
        return ChronoUnit.MICROS.between(Instant.EPOCH, clock.instant());
    }

    /** Every store that is mapped. */
    public static List<Store> stores(RecordView lookup) {
        List<Store> stores = new ArrayList<>();
        for (DeviceResource device : lookup.devices()) {
            for (Site site : List.of(Site.LOCAL, Site.DR)) {
                lookup.at(device.storage(), site).stream()
                        .flatMap(name ->
                                Pools.stores(lookup.state(), name).stream()
                                        .map(e -> new Store(device, site, e, name)))
                        .filter(s ->
                                stores.stream().noneMatch(o -> o.endpoint().equals(s.endpoint())))
                        .forEach(stores::add);
            }
        }
        return stores;
    }

    /** Asks all of them at once; {@code ids} are PIECE frames to be looked for. */
    public List<Seen> look(List<Store> stores, List<ChunkId> ids) throws InterruptedException {
        List<Seen> seen = new ArrayList<>();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            List<Future<Seen>> answers = new ArrayList<>();
            stores.forEach(store -> answers.add(threads.submit(() -> look(store, ids))));
            for (Future<Seen> answer : answers) {
                seen.add(answer.get());
            }
        } catch (ExecutionException e) {
            throw new IllegalStateException("asking the collectors failed", e);
        }
        return seen;
    }

    private Seen look(Store store, List<ChunkId> ids) {
        long asked = nowMicros();
        try {
            CollectorStatusReply status = peers.collector(store.endpoint()).status(ids);
            long answered = nowMicros();
            // Its clock was read at some moment between the two.
            long there = status.getStoreMicros();
            long off = there < asked ? asked - there : Math.max(0, there - answered);
            return new Seen(store, Optional.of(status), off / 1_000, "");
        } catch (RemoteException e) {
            return new Seen(store, Optional.empty(), 0, String.valueOf(e.getMessage()));
        }
    }

    /** The largest disagreement of clocks; empty while a store that matters does not answer. */
    public static OptionalLong skewMillis(List<Seen> seen, Optional<Site> abandoned) {
        boolean known =
                seen.stream()
                        .filter(s -> !abandoned.equals(Optional.of(s.store().site())))
                        .allMatch(Seen::reachable);
        return known && !seen.isEmpty()
                ? seen.stream().mapToLong(Seen::skewMillis).max()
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
    public static EndedJobs ended(ClusterState state, long nowMicros) {
        Set<UUID> disputed =
                state.reports().stream()
                        .flatMap(report -> report.jobs().stream())
                        .filter(job -> job.fate() == DivergentJob.Fate.CORRUPTION)
                        .map(DivergentJob::job)
                        .collect(Collectors.toSet());
        List<JobRecord> over =
                state.jobs().stream()
                        .filter(job -> job.kind().equals("backup") && !disputed.contains(job.id()))
                        .filter(job -> isOver(job, nowMicros, LEFT_BEHIND))
                        .toList();
        return new EndedJobs(
                over.stream()
                        .collect(
                                Collectors.toMap(
                                        JobRecord::id,
                                        job ->
                                                job.pieceHeader()
                                                        .filter(_ -> job.state().isComplete()))),
                new Awaited(state).revokedUntil());
    }

    private static boolean isOver(JobRecord job, long nowMicros, Duration since) {
        return job.state() != JobState.OPEN
                && nowMicros - job.endedMicros() > since.toMillis() * 1_000;
    }

    /**
     * Jobs with sessions that the record does not know: listings, which stand in no record, and what was lost with a
     * site. Nobody can say when they are over, so it counts since when they were seen.
     */
    public static final class Strangers {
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
    public void endSessions(RecordView lookup, Seen seen) {
        List<UUID> over =
                strangers.over(
                        lookup.state(),
                        seen.store().endpoint(),
                        Wire.uuids(seen.status().orElseThrow().getJobs(), CollectorService.MAX_IDS),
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

    /** Marks a store, and waits for its end. */
    public GcRun mark(Store store, long skewMillis, Collection<ChunkId> expired)
            throws InterruptedException {
        return work(
                store,
                GcRun.Work.MARK,
                (client, run) ->
                        client.mark(
                                run, order(skewMillis), expired, ended(log.state(), nowMicros())));
    }

    /** Sweeps a store, and waits for its end. */
    public GcRun sweep(Store store, long skewMillis, GcStanding standing)
            throws InterruptedException {
        return work(
                store,
                GcRun.Work.SWEEP,
                (client, run) -> client.sweep(run, order(skewMillis), standing));
    }

    private interface Order {
        Optional<CollectorClient.Work> give(CollectorClient client, UUID run)
                throws RemoteException;
    }

    private GcRun work(Store store, GcRun.Work work, Order order) throws InterruptedException {
        UUID run = UUID.randomUUID();
        log.submit(new Command.GcBegin(run, store.recorded(), store.site(), work, self), run);
        CollectorClient.Work done = brief(await(store, run, order));
        log.submit(
                new Command.GcEnd(
                        run, done.outcome(), done.reasons(), done.frames(), done.bytes()));
        LOG.info(
                "{} of the store at {}: {}, {} frames, {} bytes {}",
                work,
                store.endpoint(),
                done.outcome(),
                done.frames(),
                done.bytes(),
                done.reasons());
        return log.state().gcRuns().stream()
                .filter(r -> r.id().equals(run))
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("run " + run + " is not kept"));
    }

    /** What goes into the record: one stolen storage must not fill the log, the disks and the memory of all nodes. */
    static CollectorClient.Work brief(CollectorClient.Work said) {
        return new CollectorClient.Work(
                said.run(),
                AgentWords.line(said.outcome()),
                said.reasons().stream().limit(MAX_REASONS).map(AgentWords::line).toList(),
                AgentWords.count(said.frames()),
                AgentWords.count(said.bytes()));
    }

    private CollectorClient.Work await(Store store, UUID run, Order order)
            throws InterruptedException {
        CollectorClient client = peers.collector(store.endpoint());
        try {
            Optional<CollectorClient.Work> done = order.give(client, run);
            while (done.isEmpty()) {
                Thread.sleep(POLL);
                CollectorStatusReply status = client.status(List.of());
                done = CollectorClient.last(status).filter(w -> w.run().equals(run));
                if (done.isEmpty() && !status.getWorking().equals(Wire.bytes(run))) {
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

    private static CollectorClient.Work ended(UUID run, String outcome, String why) {
        return new CollectorClient.Work(run, outcome, List.of(why), 0, 0);
    }
}
