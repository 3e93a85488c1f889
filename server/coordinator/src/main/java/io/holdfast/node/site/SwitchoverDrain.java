package io.holdfast.node.site;

import io.holdfast.node.api.Sizes;
import io.holdfast.node.jobs.JobDrainPlanner;
import io.holdfast.node.jobs.SwitchoverTimeouts;
import io.holdfast.node.state.ClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.ClusterState;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.replication.state.PendingSwitchover;
import io.holdfast.replication.state.ReplicationWaitRules;
import io.holdfast.replication.state.StateCommand;
import io.holdfast.standard.Epoch;
import io.holdfast.transport.wire.RemoteException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The first half of a switchover, while this site is active: jobs end or are checkpointed, and the other site catches up.
 */
public final class SwitchoverDrain {
    private static final Duration LOOK = Duration.ofMillis(50);
    private static final Duration ASK_AGAIN = Duration.ofSeconds(1);
    private static final int MOST_NAMED = 100;

    private static final String TAKEN_BACK =
            "another leader has rolled this switchover back. Run switchover again";

    private final String self;
    private final ClusterStateStore log;
    private final SiteDependencies.Services services;
    private final Supplier<@Nullable RunningSiteSwitch> current;
    private final BiConsumer<String, String> step;

    /**
     * @param currentCommand the operator's command, if one is waiting at this node
     * @param stepListener receives the name and result of each step
     */
    SwitchoverDrain(
            String self,
            ClusterStateStore log,
            SiteDependencies.Services services,
            Supplier<@Nullable RunningSiteSwitch> current,
            BiConsumer<String, String> step) {
        this.self = self;
        this.log = log;
        this.services = services;
        this.current = current;
        this.step = step;
    }

    /**
     * Blocks new jobs and waits for the open ones, checkpointing those that take too long.
     *
     * @return false if a job did not stop, or the switchover was rolled back
     */
    boolean drain(Epoch next) throws InterruptedException {
        RunningSiteSwitch now = current.get();
        SwitchoverTimeouts limits = limits(now);
        log.submit(
                new StateCommand.SwitchPrepare(
                        next.site(),
                        now == null ? "" : now.reason,
                        now == null ? "node " + self : now.operator,
                        limits.whole().toMillis()),
                // Not derived from the epoch, because a later switchover reuses the epoch of one
                // that was rolled back.
                UUID.randomUUID());
        long began = System.nanoTime();
        Stops stops = new Stops();
        while (true) {
            Duration waited = Duration.ofNanos(System.nanoTime() - began);
            switch (JobDrainPlanner.next(log.state().openJobs(), waited, limits)) {
                case JobDrainPlanner.Next.Drained() -> {
                    if (!stands(next)) {
                        giveUp(now, TAKEN_BACK);
                        return false;
                    }
                    drained(now, stops);
                    return true;
                }
                case JobDrainPlanner.Next.Await _ -> {}
                case JobDrainPlanner.Next.Stop(List<JobRecord> jobs) -> {
                    if (stops.asked.isEmpty()) {
                        step.accept(
                                "drain",
                                jobs.size() + " open after " + limits.drain().toSeconds() + " s");
                    }
                    jobs.forEach(stops::ask);
                }
                case JobDrainPlanner.Next.GiveUp(List<JobRecord> jobs) -> {
                    note(now, stops);
                    giveUp(now, stops.why(jobs));
                    return false;
                }
            }
            Thread.sleep(LOOK);
        }
    }

    /** Whether the cluster state is still draining for this switchover. Otherwise a job may start at any time. */
    private boolean stands(Epoch next) {
        return log.state().draining().filter(d -> d.target() == next.site()).isPresent();
    }

    private static void giveUp(@Nullable RunningSiteSwitch now, String why) {
        if (now != null) {
            now.gaveUp = why;
        }
    }

    private static SwitchoverTimeouts limits(@Nullable RunningSiteSwitch now) {
        return now == null ? SwitchoverTimeouts.DEFAULT : now.limits;
    }

    private void drained(@Nullable RunningSiteSwitch now, Stops stops) {
        if (stops.asked.isEmpty()) {
            step.accept("drain", "no job runs");
            return;
        }
        int count = note(now, stops);
        step.accept("checkpoint", count + (count == 1 ? " backup" : " backups") + " will continue");
    }

    /** Records and counts the backups that were checkpointed. Others may have ended by themselves. */
    private int note(@Nullable RunningSiteSwitch now, Stops stops) {
        List<UUID> stopped =
                stops.asked.stream()
                        .filter(id ->
                                log.state()
                                        .job(id)
                                        .filter(j -> j.state() == JobState.CHECKPOINTED)
                                        .filter(JobRecord::isBackup)
                                        .isPresent())
                        .toList();
        if (now != null) {
            now.stopped.addAll(stopped);
        }
        return stopped.size();
    }

    /** Sends stop requests to agents in parallel, repeating each until the agent responds. */
    private final class Stops {
        final Set<UUID> asked = new TreeSet<>();
        private final Set<UUID> waiting = ConcurrentHashMap.newKeySet();
        private final Map<UUID, String> answers = new ConcurrentHashMap<>();

        void ask(JobRecord job) {
            asked.add(job.id());
            if (waiting.add(job.id())) {
                Thread.ofVirtual().name("checkpoint-" + job.id()).start(() -> askNow(job));
            }
        }

        private void askNow(JobRecord job) {
            try {
                services.checkpoint(job);
                answers.put(job.id(), "was asked to stop it and has not done so");
            } catch (RemoteException | RuntimeException e) {
                answers.put(job.id(), "does not answer: " + e.getMessage());
                try {
                    Thread.sleep(ASK_AGAIN);
                } catch (InterruptedException interrupted) {
                    return;
                }
                waiting.remove(job.id());
            }
        }

        /** Explains the abort, naming each open job, its client, its agent and the agent's response. */
        String why(List<JobRecord> open) {
            StateQueries lookup = StateQueries.in(log.state());
            return open.stream()
                            .map(j ->
                                    j.kind()
                                            + " job "
                                            + j.id()
                                            + " of client "
                                            + lookup.client(j.client())
                                                    .map(c -> c.view().name())
                                                    .orElse(j.client().toString())
                                            + " did not stop within "
                                            + SwitchoverTimeouts.STOP.toSeconds()
                                            + " s: its agent "
                                            + services.agentOf(j)
                                            + " "
                                            + answers.getOrDefault(j.id(), "does not answer"))
                            .collect(Collectors.joining("; "))
                    + ". The switchover is rolled back. Repair the agent or cancel the job, then run switchover again";
        }
    }

    /** Whether a pending switchover has outlived its timeout, so that no node drives it. It blocks new jobs until rolled back. */
    public static boolean isLeftBehind(PendingSwitchover drain, Instant now) {
        Instant since = Instant.EPOCH.plus(drain.sinceMicros(), ChronoUnit.MICROS);
        Duration limit =
                drain.limitMillis() == 0
                        ? SwitchoverTimeouts.DEFAULT.whole()
                        : Duration.ofMillis(drain.limitMillis());
        return now.isAfter(since.plus(limit));
    }

    /** Returns a message suffix with the unreplicated backups that block a switchover, and advice; empty if there are none. */
    static String waitsFor(ClusterState state) {
        List<JobRecord> awaited = state.awaitedPieces();
        if (!awaited.isEmpty()) {
            return " Backups not there: " + lacking(awaited) + ". " + ReplicationWaitRules.ADVICE;
        }
        return state.unprotectedPieces().isEmpty()
                ? ""
                : " Backups of revoked clients count only while a node is unreachable or not upgraded: "
                        + lacking(state.unprotectedPieces());
    }

    /** Lists the number and stored size of the backups per client, largest first. */
    private static String lacking(List<JobRecord> jobs) {
        Map<String, LongSummaryStatistics> byClient = new TreeMap<>();
        for (JobRecord job : jobs) {
            byClient.computeIfAbsent(
                            job.row().orElseThrow().clientName(), _ -> new LongSummaryStatistics())
                    .accept(job.totals().bytesStored());
        }
        return byClient.entrySet().stream()
                .sorted(Comparator.comparingLong(client -> -client.getValue().getSum()))
                .limit(MOST_NAMED)
                .map(client ->
                        client.getValue().getCount()
                                + " of client "
                                + client.getKey()
                                + ", "
                                + Sizes.of(client.getValue().getSum()))
                .collect(Collectors.joining("; "));
    }

    /** Waits until the other site has everything. @return false when it took too long */
    boolean barrier(Epoch next) throws InterruptedException {
        long deadline = System.nanoTime() + limits(current.get()).barrier().toNanos();
        for (long left = 1; left > 0; left = deadline - System.nanoTime()) {
            if (!stands(next)) {
                giveUp(current.get(), TAKEN_BACK);
                return false;
            }
            if (isLevel(Duration.ofNanos(deadline - System.nanoTime()))) {
                step.accept(
                        "barrier",
                        "chunks, catalog and cluster state are at site " + next.site().word());
                return true;
            }
            Thread.sleep(LOOK);
        }
        return false;
    }

    /** Applies its own timeout, because a call to a stalled catalog could outlast the barrier. */
    private boolean isLevel(Duration limit) throws InterruptedException {
        CompletableFuture<Boolean> level = new CompletableFuture<>();
        Thread.ofVirtual()
                .name("site-level")
                .start(() -> {
                    try {
                        level.complete(services.isLevel());
                    } catch (RuntimeException e) {
                        level.completeExceptionally(e);
                    }
                });
        try {
            return level.get(limit.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            return false;
        } catch (ExecutionException e) {
            throw e.getCause() instanceof RuntimeException failed
                    ? failed
                    : new IllegalStateException(e.getCause());
        }
    }
}
