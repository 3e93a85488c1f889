package io.holdfast.replication.pool;

import com.google.protobuf.InvalidProtocolBufferException;
import io.holdfast.agent.proto.v1.GridStanding;
import io.holdfast.agent.proto.v1.RunningTask;
import io.holdfast.agent.proto.v1.StandingReply;
import io.holdfast.replication.ship.StoreScrubber;
import io.holdfast.standard.PoolMap;
import io.holdfast.standard.PoolResource;
import io.holdfast.storage.grid.ComputeGrid;
import io.holdfast.storage.grid.GridTask;
import io.holdfast.storage.grid.TaskKind;
import io.holdfast.storage.service.GcService;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a member in its pool's compute grid, and runs the grid's jobs. The oldest member of a grid starts the periodic tasks. A
 * member that gets no job in time runs that work itself, so its store never depends on the grid. Thread-safe.
 */
public final class PoolGridMembership implements PoolService.Grid, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PoolGridMembership.class);
    private static final Duration TICK_INTERVAL = Duration.ofMillis(500);

    /** A member that has not answered through the grid by then is asked directly. */
    private static final Duration GRID_REPLY_TIMEOUT = Duration.ofSeconds(2);

    /** How long a member waits for a due job before it runs the work itself. */
    static final Duration JOB_WAIT_TIMEOUT = Duration.ofSeconds(10);

    /** Starts a grid, as {@code GridEngine} does. */
    public interface Starter {
        ComputeGrid start(Map<String, String> hosts, ComputeGrid.Worker worker) throws IOException;
    }

    private final String self;
    private final PoolRebalancer rebalancer;
    private final Starter starter;
    private final LongSupplier nanoClock;
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().daemon().name("pool-timer").factory());

    /** Never interrupted, because an interrupt closes file channels. */
    private final ExecutorService executor = Executors.newCachedThreadPool(
            Thread.ofPlatform().daemon().name("pool-", 1).factory());

    private final RepeatedWork statusPoll;
    private final Map<TaskKind, RepeatedWork> periodicWork = new ConcurrentHashMap<>();
    private final Map<TaskKind, TaskSchedule> schedules = new HashMap<>();
    private final Map<TaskKind, ComputeGrid.Worker> workers = new ConcurrentHashMap<>();
    private final List<Supplier<List<RunningTask>>> runningTaskSources = new CopyOnWriteArrayList<>();

    private volatile Supplier<Duration> roundInterval = () -> TICK_INTERVAL;
    private volatile @Nullable ComputeGrid grid;
    private String lastStartError = "";
    private boolean started;
    private boolean closed;

    /** Nothing runs, and nothing of the grid is loaded, before {@link #follow} has seen a pool. */
    public PoolGridMembership(String self, PoolRebalancer rebalancer, Starter starter, LongSupplier nanoClock) {
        this.self = self;
        this.rebalancer = rebalancer;
        this.starter = starter;
        this.nanoClock = nanoClock;
        this.statusPoll = new RepeatedWork("census", this::pollMembers, executor, nanoClock);
        workers.put(TaskKind.STANDING, (_, _, _) -> statusReply().toByteArray());
        registerPeriodic(TaskKind.REBALANCE, () -> rebalancer.runRound(roundInterval.get()));
        runningTaskSources.add(() -> rebalancer.runningTask().stream().toList());
    }

    /** Schedules the scrub while this storage is in a pool. The scrubber's own timer must then yield. */
    public void registerScrubber(StoreScrubber scrub) {

        registerPeriodic(TaskKind.SCRUB, () -> rebalancer.isPooled() ? scrub.scrub() : JOB_WAIT_TIMEOUT);
        runningTaskSources.add(() ->
                scrub.progress().map(now -> TaskKind.SCRUB.toRunningTask(now.done(), now.total())).stream()
                        .toList());
    }

    private void registerPeriodic(TaskKind kind, Supplier<Duration> round) {
        RepeatedWork work = new RepeatedWork(kind.displayName(), round, executor, nanoClock);
        periodicWork.put(kind, work);
        workers.put(kind, (_, _, _) -> {
            work.runIfDueFor(Duration.ZERO).join();
            return TaskSchedule.encodeResult(work.untilDue());
        });
    }

    /** Registers the workers for mark, sweep and verify jobs. */
    public void registerCollector(GcService collector) {
        for (TaskKind kind : List.of(TaskKind.MARK, TaskKind.SWEEP, TaskKind.VERIFY)) {
            workers.put(kind, (_, request, progress) -> collector.runGridJob(self, request, progress));
        }
        runningTaskSources.add(collector::runningTasks);
    }

    /** Like {@link ComputeGrid#execute}, but returns a failed task if this member is in no grid. */
    public GridTask execute(TaskKind kind, byte[] request, Collection<String> members) {
        ComputeGrid now = grid;
        if (now != null) {
            return now.execute(kind, request, members);
        }
        GridTask task = new GridTask(members);
        task.failAll("storage " + self + " is in no grid");
        return task;
    }

    /**
     * Starts following the cluster state, if this storage is pooled.
     *
     * @param interval supplies the current delay between rounds
     */
    public synchronized void follow(Supplier<Duration> interval) {
        if (!started && !closed && rebalancer.isPooled()) {
            started = true;
            roundInterval = interval;
            var _ = timer.scheduleWithFixedDelay(
                    () -> {
                        var _ = tick();
                    },
                    0,
                    TICK_INTERVAL.toMillis(),
                    TimeUnit.MILLISECONDS);
        }
    }

    /**
     * Starts the tasks that are due.
     *
     * @return the completion of the work that this member runs without a grid job
     */
    synchronized CompletableFuture<Void> tick() {
        List<CompletableFuture<Void>> own = new ArrayList<>();
        try {
            if (!closed) {
                own.add(statusPoll.runIfDueFor(Duration.ZERO));
                List<String> present = presentMembers();
                periodicWork.forEach((kind, work) -> {
                    if (grid != null && present.indexOf(self) == 0) {
                        schedules
                                .computeIfAbsent(kind, _ -> new TaskSchedule(kind, nanoClock))
                                .run(grid, present);
                    }
                    own.add(work.runIfDueFor(present.isEmpty() ? Duration.ZERO : JOB_WAIT_TIMEOUT));
                });
            }
        } catch (RuntimeException e) {
            LOG.warn("Could not start the pool's tasks; will retry", e);
        }
        return CompletableFuture.allOf(own.toArray(CompletableFuture<?>[]::new));
    }

    private List<String> presentMembers() {
        ComputeGrid now = grid;
        return now == null ? List.of() : now.liveMembers();
    }

    // Membership

    /** Polls the sync status of the other members, and updates the grid's membership. Returns the delay until the next poll. */
    private Duration pollMembers() {
        Optional<PoolResource> pool = rebalancer.pool();
        Map<String, String> hosts = new TreeMap<>();
        if (pool.isPresent()) {
            List<PoolMap.Member> members = pool.get().members();
            var _ = rebalancer.pollMembers(pool.get(), queryViaGrid(members));
            members.forEach(one -> hosts.put(one.node(), one.endpoint().host()));
        }
        updateGrid(hosts);
        return roundInterval.get();
    }

    private void updateGrid(Map<String, String> hosts) {
        ComputeGrid before;
        synchronized (this) {
            before = grid;
            if (hosts.isEmpty() || closed) {
                grid = null;
            } else if (before != null) {
                before.setMembers(hosts);
                return;
            } else {
                start(hosts);
            }
        }
        if (before != null) {
            before.close();
        }
    }

    private void start(Map<String, String> hosts) {
        try {
            grid = starter.start(hosts, this::runJob);
        } catch (IOException e) {
            if (!lastStartError.equals(e.toString())) {
                LOG.warn("Could not start the pool's grid: {}", e.getMessage());
            }
            lastStartError = e.toString();
        }
    }

    private byte[] runJob(TaskKind kind, byte[] request, ComputeGrid.Progress progress) throws IOException {
        ComputeGrid.Worker worker = workers.get(kind);
        if (worker == null) {
            throw new IOException("it is starting");
        }
        return worker.work(kind, request, progress);
    }

    /** Queries the status of the given members that are in this member's grid. */
    private Map<String, StandingReply> queryViaGrid(List<PoolMap.Member> members) {
        List<String> present = presentMembers();
        List<String> asked = members.stream()
                .map(PoolMap.Member::node)
                .filter(node -> present.contains(node) && !node.equals(self))
                .toList();
        Map<String, StandingReply> replies = new HashMap<>();
        if (asked.isEmpty()) {
            return replies;
        }
        GridTask task = execute(TaskKind.STANDING, new byte[0], asked);
        task.await(GRID_REPLY_TIMEOUT);
        task.cancel();
        for (String node : asked) {
            try {
                Optional<byte[]> reply = task.latest(node);
                if (reply.isPresent()) {
                    replies.put(node, StandingReply.parseFrom(reply.get()));
                }
            } catch (InvalidProtocolBufferException e) {
                LOG.debug("Invalid grid reply from storage {}; querying it directly", node, e);
            }
        }
        return replies;
    }

    @Override
    public Map<String, PoolSyncStatus> census() {
        List<PoolMap.Member> staying =
                rebalancer.pool().map(pool -> pool.goal().members()).orElse(List.of());
        Map<String, PoolSyncStatus> replies = new HashMap<>();
        rebalancer
                .queryMembers(staying, queryViaGrid(staying), GRID_REPLY_TIMEOUT.multipliedBy(2))
                .forEach((node, reply) -> replies.put(node, PoolSyncStatus.of(reply)));
        replies.put(self, rebalancer.syncStatus());
        return replies;
    }

    // Status

    private StandingReply statusReply() {
        return rebalancer.syncStatus().toReply().setGrid(ownGridStatus()).build();
    }

    @Override
    public Optional<GridStanding> gridStatus() {
        return Optional.of(ownGridStatus());
    }

    private GridStanding ownGridStatus() {
        GridStanding.Builder standing = GridStanding.newBuilder().addAllMembers(presentMembers());
        runningTaskSources.forEach(tasks -> standing.addAllTasks(tasks.get()));
        return standing.build();
    }

    /** Rounds in progress end when their rebalancer and scrubber are closed. */
    @Override
    public void close() {
        synchronized (this) {
            closed = true;
        }
        timer.shutdown();
        updateGrid(Map.of());
        executor.shutdown();
    }
}
