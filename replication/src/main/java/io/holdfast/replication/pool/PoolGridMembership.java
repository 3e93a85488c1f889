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
import java.util.Set;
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
    private static final Duration TICK = Duration.ofMillis(500);

    /** A member that has not answered through the grid by then is asked directly. */
    private static final Duration PROMPT = Duration.ofSeconds(2);

    /** How long a member waits for a due job before it runs the work itself. */
    static final Duration OVERDUE = Duration.ofSeconds(10);

    /** Starts a grid, as {@code GridEngine} does. */
    public interface Starter {
        ComputeGrid start(Map<String, String> hosts, ComputeGrid.Worker worker) throws IOException;
    }

    private final String self;
    private final PoolRebalancer rebalancer;
    private final Starter starter;
    private final LongSupplier nanos;
    private final ScheduledExecutorService timer =
            Executors.newSingleThreadScheduledExecutor(
                    Thread.ofPlatform().daemon().name("pool-timer").factory());

    /** Never interrupted, because an interrupt closes file channels. */
    private final ExecutorService threads =
            Executors.newCachedThreadPool(Thread.ofPlatform().daemon().name("pool-", 1).factory());

    private final RepeatedWork listening;
    private final Map<TaskKind, RepeatedWork> repeated = new ConcurrentHashMap<>();
    private final Map<TaskKind, TaskSchedule> schedules = new HashMap<>();
    private final Map<TaskKind, ComputeGrid.Worker> workers = new ConcurrentHashMap<>();
    private final List<Supplier<List<RunningTask>>> running = new CopyOnWriteArrayList<>();

    /** The members that ran 0.2 when they last answered. Their grid would join this one, and stall it. */
    private final Set<String> outdated = ConcurrentHashMap.newKeySet();

    private volatile Supplier<Duration> pause = () -> TICK;
    private volatile @Nullable ComputeGrid grid;
    private String trouble = "";
    private boolean begun;
    private boolean closed;

    /** Nothing runs, and nothing of the grid is loaded, before {@link #follow} has seen a pool. */
    public PoolGridMembership(
            String self, PoolRebalancer rebalancer, Starter starter, LongSupplier nanos) {
        this.self = self;
        this.rebalancer = rebalancer;
        this.starter = starter;
        this.nanos = nanos;
        this.listening = new RepeatedWork("census", this::listen, threads, nanos);
        workers.put(TaskKind.STANDING, (_, _, _) -> standing().toByteArray());
        repeats(TaskKind.REBALANCE, () -> rebalancer.round(pause.get()));
        running.add(() -> rebalancer.running().stream().toList());
    }

    /** Schedules the scrub while this storage is in a pool. The scrubber's own timer must then yield. */
    public void scrubs(StoreScrubber scrub) {

        repeats(TaskKind.SCRUB, () -> rebalancer.isPooled() ? scrub.readThrough() : OVERDUE);
        running.add(() ->
                scrub.progress().map(now -> TaskKind.SCRUB.at(now.done(), now.total())).stream()
                        .toList());
    }

    private void repeats(TaskKind kind, Supplier<Duration> round) {
        RepeatedWork work = new RepeatedWork(kind.word(), round, threads, nanos);
        repeated.put(kind, work);
        workers.put(
                kind,
                (_, _, _) -> {
                    work.runIfDueFor(Duration.ZERO).join();
                    return TaskSchedule.result(work.untilDue());
                });
    }

    /** Registers the workers for mark, sweep and verify jobs. */
    public void collects(GcService collector) {
        for (TaskKind kind : List.of(TaskKind.MARK, TaskKind.SWEEP, TaskKind.VERIFY)) {
            workers.put(kind, (_, order, progress) -> collector.job(self, order, progress));
        }
        running.add(collector::running);
    }

    /** Like {@link ComputeGrid#execute}, but returns a failed task if this member is in no grid. */
    public GridTask execute(TaskKind kind, byte[] order, Collection<String> members) {
        ComputeGrid now = grid;
        if (now != null) {
            return now.execute(kind, order, members);
        }
        GridTask task = new GridTask(members);
        task.fail("storage " + self + " is in no grid");
        return task;
    }

    /**
     * Starts following the cluster state, if this storage is pooled.
     *
     * @param interval supplies the current delay between rounds
     */
    public synchronized void follow(Supplier<Duration> between) {
        if (!begun && !closed && rebalancer.isPooled()) {
            begun = true;
            pause = between;
            var _ =
                    timer.scheduleWithFixedDelay(
                            () -> {
                                var _ = tick();
                            },
                            0,
                            TICK.toMillis(),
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
                own.add(listening.runIfDueFor(Duration.ZERO));
                List<String> present = present();
                repeated.forEach((kind, work) -> {
                    if (grid != null && present.indexOf(self) == 0) {
                        schedules
                                .computeIfAbsent(kind, _ -> new TaskSchedule(kind, nanos))
                                .run(grid, present);
                    }
                    own.add(work.runIfDueFor(present.isEmpty() ? Duration.ZERO : OVERDUE));
                });
            }
        } catch (RuntimeException e) {
            LOG.warn("Could not start the pool's tasks; will retry", e);
        }
        return CompletableFuture.allOf(own.toArray(CompletableFuture<?>[]::new));
    }

    private List<String> present() {
        ComputeGrid now = grid;
        return now == null ? List.of() : now.present();
    }

    // Membership

    /** Polls the sync status of the other members, and updates the grid's membership. Returns the delay until the next poll. */
    private Duration listen() {
        Optional<PoolResource> pool = rebalancer.pool();
        Map<String, String> hosts = new TreeMap<>();
        if (pool.isPresent()) {
            List<PoolMap.Member> members = pool.get().members();
            rebalancer
                    .listen(pool.get(), throughGrid(members))
                    .forEach((node, said) -> {
                        var _ = said.hasGrid() ? outdated.remove(node) : outdated.add(node);
                    });
            members.forEach(one -> hosts.put(one.node(), one.endpoint().host()));
        }
        outdated.retainAll(hosts.keySet());
        hosts.keySet().removeAll(outdated);
        admit(hosts);
        return pause.get();
    }

    private void admit(Map<String, String> hosts) {
        ComputeGrid before;
        synchronized (this) {
            before = grid;
            if (hosts.isEmpty() || closed) {
                grid = null;
            } else if (before != null) {
                before.members(hosts);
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
            grid = starter.start(hosts, this::work);
        } catch (IOException e) {
            if (!trouble.equals(e.toString())) {
                LOG.warn("Could not start the pool's grid: {}", e.getMessage());
            }
            trouble = e.toString();
        }
    }

    private byte[] work(TaskKind kind, byte[] order, ComputeGrid.Progress progress)
            throws IOException {
        ComputeGrid.Worker worker = workers.get(kind);
        if (worker == null) {
            throw new IOException("it is starting");
        }
        return worker.work(kind, order, progress);
    }

    /** Queries the status of the given members that are in this member's grid. */
    private Map<String, StandingReply> throughGrid(List<PoolMap.Member> members) {
        List<String> present = present();
        List<String> asked =
                members.stream()
                        .map(PoolMap.Member::node)
                        .filter(node -> present.contains(node) && !node.equals(self))
                        .toList();
        Map<String, StandingReply> heard = new HashMap<>();
        if (asked.isEmpty()) {
            return heard;
        }
        GridTask task = execute(TaskKind.STANDING, new byte[0], asked);
        task.await(PROMPT);
        task.cancel();
        for (String node : asked) {
            try {
                Optional<byte[]> said = task.latest(node);
                if (said.isPresent()) {
                    heard.put(node, StandingReply.parseFrom(said.get()));
                }
            } catch (InvalidProtocolBufferException e) {
                LOG.debug("Invalid grid reply from storage {}; querying it directly", node, e);
            }
        }
        return heard;
    }

    @Override
    public Map<String, PoolSyncStatus> census() {
        List<PoolMap.Member> staying =
                rebalancer.pool().map(pool -> pool.goal().members()).orElse(List.of());
        Map<String, PoolSyncStatus> heard = new HashMap<>();
        rebalancer
                .ask(staying, throughGrid(staying), PROMPT.multipliedBy(2))
                .forEach((node, said) -> heard.put(node, PoolSyncStatus.of(said)));
        heard.put(self, rebalancer.standing());
        return heard;
    }

    // Status

    private StandingReply standing() {
        return rebalancer.standing().reply().setGrid(ownGrid()).build();
    }

    @Override
    public Optional<GridStanding> gridStanding() {
        return Optional.of(ownGrid());
    }

    private GridStanding ownGrid() {
        GridStanding.Builder standing = GridStanding.newBuilder().addAllMembers(present());
        running.forEach(tasks -> standing.addAllTasks(tasks.get()));
        return standing.build();
    }

    /** Rounds in progress end when their rebalancer and scrubber are closed. */
    @Override
    public void close() {
        synchronized (this) {
            closed = true;
        }
        timer.shutdown();
        admit(Map.of());
        threads.shutdown();
    }
}
