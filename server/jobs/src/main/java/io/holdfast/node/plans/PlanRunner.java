package io.holdfast.node.plans;

import com.google.common.base.Stopwatch;
import io.holdfast.modeswitch.EpochChangeKind;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Moment;
import io.holdfast.node.api.PlanApi;
import io.holdfast.node.api.PlanRun;
import io.holdfast.node.api.PlanRun.Task;
import io.holdfast.node.api.PlanRun.TaskState;
import io.holdfast.node.api.RunMode;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Deed;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Advances the runs of the cluster state while this node leads; each leadership has one, and one thread that calls {@link #run}.
 * Each task has a {@link TaskWorker}. Results are saved before the next stage begins, and otherwise once a second: a new leader
 * repeats the tasks whose results are lost, and they find their jobs again.
 */
public final class PlanRunner implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(PlanRunner.class);
    private static final long SAVE_INTERVAL_MICROS = 1_000_000;
    private static final Duration SCHEDULE_INTERVAL = Duration.ofSeconds(5);
    private static final String SCHEDULE = "schedule";
    private static final long MAX_PAUSE_MILLIS = 100;

    private final PlanContext context;
    private final Runnable keepAwake;
    private final Semaphore endedTasks = new Semaphore(0);
    private final Map<UUID, Active> activeRuns = new HashMap<>();
    private final TestSchedule testSchedule = new TestSchedule();
    private final Stopwatch uptime = Stopwatch.createStarted();
    private Duration nextLookAtSchedule = Duration.ZERO;

    /** A run with the results that are not saved yet. */
    private static final class Active {
        final Map<Integer, TaskWorker> workers = new HashMap<>();
        RunStore.Stored stored;
        PlanRun run;
        long savedMicros;

        Active(RunStore.Stored stored) {
            this.stored = stored;
            this.run = stored.run();
        }
    }

    /** @param keepAwake keeps the node from slowing its rounds */
    public PlanRunner(PlanContext context, Runnable keepAwake) {
        this.context = context;
        this.keepAwake = keepAwake;
    }

    /** Does one round, and then pauses until a task ends, so that the next task begins at once. */
    @Override
    public void run() {
        advanceAll();
        try {
            if (endedTasks.tryAcquire(MAX_PAUSE_MILLIS, TimeUnit.MILLISECONDS)) {
                endedTasks.drainPermits();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void advanceAll() {
        ClusterState state = context.stateStore().state();
        if (state.pendingSwitchover().isPresent()) {
            return; // it waits for writes to stop; the other site continues the runs
        }
        for (RunStore.Stored stored : RunStore.all(state)) {
            try {
                advance(stored, state);
            } catch (ApiException e) {
                LOG.info("Run {} continues in the next round: {}", stored.run().id(), e.getMessage());
            }
        }
        startScheduledTests(StateQueries.of(state));
    }

    private void advance(RunStore.Stored stored, ClusterState state) {
        UUID id = stored.run().id();
        if (stored.run().state().hasEnded()) {
            Optional.ofNullable(activeRuns.remove(id))
                    .ifPresent(active -> active.workers.values().forEach(TaskWorker::cancel));
            return;
        }
        Active active = activeRuns.computeIfAbsent(id, _ -> new Active(stored));
        if (active.stored.version() != stored.version()) {
            active.stored = stored; // retry or skip, or a save whose outcome was unknown
            active.run = stored.run();
        }
        Moment now = context.now();
        Optional<PlanRun> current = inEpochOf(state, active.run);
        if (current.isEmpty()) {
            cancelJobs(context, active.run);
            save(active, RunRules.cancel(active.run, "Cancelled, because epoch " + state.epoch() + " has begun", now));
            return;
        }
        active.run = current.get();
        if (hasLostIsolation(active)) {
            cancelJobs(context, active.run);
            save(
                    active,
                    RunRules.cancel(active.run, "Cancelled, because its isolation has ended with the leader", now));
            return;
        }
        PlanRun next = RunRules.settle(withReadyTasksBegun(withResults(active), now), now);
        if (!next.equals(stored.run())
                && (next.state() != stored.run().state()
                        || lastBegunStage(next) != lastBegunStage(stored.run())
                        || now.micros() - active.savedMicros >= SAVE_INTERVAL_MICROS)) {
            save(active, next);
        }
        active.run = next;
        for (int i = 0; i < next.tasks().size(); i++) {
            if (RunRules.isActive(next.tasks().get(i))) {
                keepAwake.run();
                active.workers.computeIfAbsent(i, index -> TaskWorker.start(context, next, index, endedTasks::release));
            }
        }
    }

    private static boolean hasLostIsolation(Active active) {
        return active.workers.isEmpty()
                && active.run.tasksOf(PlanRun.Kind.ISOLATE).stream().anyMatch(task -> task.state() == TaskState.DONE);
    }

    /** For a run that may have no workers here. A failover ends its jobs in the cluster state, but a guest's test would go on and hold the warm copy. */
    private static void cancelJobs(PlanContext context, PlanRun run) {
        run.tasks().stream()
                .filter(task -> task.state() == TaskState.RUNNING)
                .flatMap(task -> Stream.ofNullable(task.progress().job()))
                .flatMap(id -> context.stateStore().state().job(id).stream())
                .forEach(job -> Thread.ofVirtual().name("cancel-" + job.id()).start(() -> context.cancel(job)));
    }

    private static Optional<PlanRun> inEpochOf(ClusterState state, PlanRun run) {
        return RunRules.inEpoch(
                run, state.epoch(), state.epochs().getLast().change().kind() == EpochChangeKind.PLANNED);
    }

    private static int lastBegunStage(PlanRun run) {
        return run.tasks().stream()
                .filter(task -> task.state() != TaskState.WAITING && !task.early())
                .mapToInt(Task::stage)
                .max()
                .orElse(-1);
    }

    private static PlanRun withResults(Active active) {
        List<Task> tasks = new ArrayList<>(active.run.tasks());
        active.workers
                .entrySet()
                .removeIf(worker -> worker.getValue().attempt()
                        != tasks.get(worker.getKey()).attempt());
        active.workers.forEach((index, worker) -> {
            if (RunRules.isActive(tasks.get(index))) {
                tasks.set(index, tasks.get(index).with(worker.progress()));
            }
        });
        return active.run.with(active.run.state(), null, tasks);
    }

    private static PlanRun withReadyTasksBegun(PlanRun run, Moment now) {
        List<Task> tasks = new ArrayList<>(run.tasks());
        for (int index : RunRules.ready(run)) {
            tasks.set(index, tasks.get(index).with(new PlanRun.Progress(TaskState.RUNNING, now, null, null, "")));
        }
        return run.with(run.state(), null, tasks);
    }

    private void save(Active active, PlanRun run) {
        context.stateStore().submit(active.stored.update(run));
        RunStore.Stored saved = RunStore.require(context.stateStore().state(), run.id());
        if (saved.run().equals(run)) {
            active.stored = saved;
        }
        active.savedMicros = context.nowMicros();
        if (run.state().hasEnded()) {
            context.audit()
                    .note(new Deed(
                            run.by(),
                            "end " + run.noun() + " of plan",
                            run.request().plan(),
                            run.state() == PlanRun.State.COMPLETE || run.state() == PlanRun.State.COMPLETE_WITH_WARNINGS
                                    ? Deed.Result.DONE
                                    : Deed.Result.FAILED,
                            run.id() + " is " + run.state()));
        }
    }

    private void startScheduledTests(StateQueries queries) {
        if (uptime.elapsed().compareTo(nextLookAtSchedule) < 0) {
            return;
        }
        nextLookAtSchedule = uptime.elapsed().plus(SCHEDULE_INTERVAL);
        for (String name : testSchedule.takeDue(queries, context.clock().instant(), uptime.elapsed())) {
            try {
                var request = new PlanApi.PlanStart(
                        context.newId(), name, true, null, false, null, false, false, null, false, false);
                var _ = start(context, request, SCHEDULE);
            } catch (ApiException e) {
                LOG.warn("Plan {} is not tested: {}", name, e.getMessage());
            }
        }
    }

    /** A mistyped time is refused at once, and the WAL up to a right one is listed before the pre-flight needs it. */
    private static void requireBackupsBeforeStop(PlanContext context, PlanRun run) {
        if (run.mode() == RunMode.REWIND
                && run.tasks().stream().anyMatch(task -> task.kind().stops())) {
            for (Task task : run.tasksOf(PlanRun.Kind.RESTORE)) {
                new TaskLookup(context, run, task)
                        .requireInAdvance(context.stateStore().queries().client(String.valueOf(task.client())));
            }
        }
    }

    /** Cancels the tests of a client, whose copies must not see their machine change. */
    static void cancelTests(PlanContext context, UUID client) {
        for (RunStore.Stored stored : RunStore.all(context.stateStore().state())) {
            PlanRun run = stored.run();
            if (run.mode() == RunMode.TEST
                    && !run.state().hasEnded()
                    && run.clients().contains(client)) {
                cancel(context, run, "Cancelled for an update of a warm copy");
            }
        }
    }

    private static void cancel(PlanContext context, PlanRun run, String message) {
        cancelJobs(context, run);
        context.stateStore()
                .submit(new RunStore.Stored(run, StateCommand.ANY_VERSION)
                        .update(RunRules.cancel(run, message, context.now())));
    }

    /**
     * Stores a new run, which the leader then picks up. A run cancels the tests and stopped runs of its clients, and a
     * test by hand cancels those by schedule.
     *
     * @throws ApiException if another run is at work on one of its clients
     */
    public static synchronized PlanRun start(PlanContext context, PlanApi.PlanStart request, String by) {
        StateQueries queries = context.stateStore().queries();
        Optional<RunStore.Stored> known = RunStore.find(queries.state(), request.id());
        if (known.isPresent()) {
            return known.get().run();
        }
        PlanRun planned = RunPlanner.plan(queries, request, by, context.now());
        LateBackupGuard.check(queries.state(), planned, context::isWalUnlisted);
        PlanRun run = CommonMoment.addTo(context, planned);
        requireBackupsBeforeStop(context, run);
        List<RunStore.Stored> rivals = RunStore.all(queries.state()).stream()
                .filter(other -> !other.run().state().hasEnded()
                        && !other.run().request().dryRun()
                        && !request.dryRun())
                .filter(other -> !Collections.disjoint(Set.copyOf(other.run().clients()), run.clients()))
                .toList();
        for (RunStore.Stored rival : rivals) {
            PlanRun other = rival.run();
            boolean yields = other.mode() == RunMode.TEST || other.state() == PlanRun.State.STOPPED;
            if (!(run.changesClients() ? yields : other.by().equals(SCHEDULE) && !by.equals(SCHEDULE))
                    && inEpochOf(queries.state(), other).isPresent()) {
                throw ApiException.refused(
                        "A %s of plan %s has some of these clients, and has not ended"
                                .formatted(other.noun(), other.request().plan()),
                        "Follow it: holdfast plan runs %s --wait. Or end it: holdfast plan cancel %1$s"
                                .formatted(other.id()));
            }
        }
        rivals.forEach(rival -> cancel(context, rival.run(), "Cancelled for %s %s".formatted(run.noun(), run.id())));
        context.stateStore().submit(new RunStore.Stored(run, StateCommand.MUST_NOT_EXIST).update(run));
        return run;
    }
}
