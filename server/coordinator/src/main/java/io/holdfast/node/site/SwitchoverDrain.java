package io.holdfast.node.site;

import io.holdfast.common.Retry;
import io.holdfast.node.api.Counts;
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
import io.holdfast.standard.Micros;
import io.holdfast.transport.wire.RemoteException;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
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
    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);
    private static final Duration STOP_RETRY_DELAY = Duration.ofSeconds(1);
    private static final int MAX_NAMED_CLIENTS = 100;

    private static final String ROLLED_BACK_MESSAGE =
            "another leader has rolled this switchover back. Run switchover again";

    private final String nodeId;
    private final ClusterStateStore stateStore;
    private final SiteDependencies.Services services;
    private final Supplier<@Nullable RunningSiteSwitch> currentCommand;
    private final BiConsumer<String, String> stepListener;

    /**
     * @param currentCommand the operator's command, if one is waiting at this node
     * @param stepListener receives the name and result of each step
     */
    SwitchoverDrain(
            String nodeId,
            ClusterStateStore stateStore,
            SiteDependencies.Services services,
            Supplier<@Nullable RunningSiteSwitch> currentCommand,
            BiConsumer<String, String> stepListener) {
        this.nodeId = nodeId;
        this.stateStore = stateStore;
        this.services = services;
        this.currentCommand = currentCommand;
        this.stepListener = stepListener;
    }

    /**
     * Blocks new jobs and waits for the open ones, checkpointing those that take too long.
     *
     * @return false if a job did not stop, or the switchover was rolled back
     */
    boolean drain(Epoch next) throws InterruptedException {
        RunningSiteSwitch command = currentCommand.get();
        SwitchoverTimeouts timeouts = timeoutsOf(command);
        stateStore.submit(
                new StateCommand.SwitchPrepare(
                        next.site(),
                        command == null ? "" : command.reason,
                        command == null ? "node " + nodeId : command.operator,
                        timeouts.total().toMillis()),
                // Not derived from the epoch, because a later switchover reuses the epoch of one
                // that was rolled back.
                UUID.randomUUID());
        long began = System.nanoTime();
        Stops stops = new Stops();
        while (true) {
            Duration waited = Duration.ofNanos(System.nanoTime() - began);
            switch (JobDrainPlanner.nextStep(stateStore.state().openJobs(), waited, timeouts)) {
                case JobDrainPlanner.Next.Drained() -> {
                    if (!isStillPending(next)) {
                        setAbortReason(command, ROLLED_BACK_MESSAGE);
                        return false;
                    }
                    reportDrained(command, stops);
                    return true;
                }
                case JobDrainPlanner.Next.Await _ -> {}
                case JobDrainPlanner.Next.Stop(List<JobRecord> jobs) -> {
                    if (stops.requestedJobs.isEmpty()) {
                        stepListener.accept(
                                "drain",
                                jobs.size() + " open after " + timeouts.drain().toSeconds() + " s");
                    }
                    jobs.forEach(stops::requestStop);
                }
                case JobDrainPlanner.Next.GiveUp(List<JobRecord> jobs) -> {
                    recordCheckpointed(command, stops);
                    setAbortReason(command, stops.abortReason(jobs));
                    return false;
                }
            }
            Thread.sleep(POLL_INTERVAL);
        }
    }

    /** Whether the cluster state is still draining for this switchover. Otherwise a job may start at any time. */
    private boolean isStillPending(Epoch next) {
        return stateStore
                .state()
                .pendingSwitchover()
                .filter(d -> d.target() == next.site())
                .isPresent();
    }

    private static void setAbortReason(@Nullable RunningSiteSwitch command, String reason) {
        if (command != null) {
            command.abortReason = reason;
        }
    }

    private static SwitchoverTimeouts timeoutsOf(@Nullable RunningSiteSwitch command) {
        return command == null ? SwitchoverTimeouts.DEFAULT : command.timeouts;
    }

    private void reportDrained(@Nullable RunningSiteSwitch command, Stops stops) {
        if (stops.requestedJobs.isEmpty()) {
            stepListener.accept("drain", "no job runs");
            return;
        }
        int count = recordCheckpointed(command, stops);
        stepListener.accept("checkpoint", Counts.of(count, "backup") + " will continue");
    }

    /** Records and counts the backups that were checkpointed. Others may have ended by themselves. */
    private int recordCheckpointed(@Nullable RunningSiteSwitch command, Stops stops) {
        List<UUID> stopped = stops.requestedJobs.stream()
                .flatMap(id -> stateStore.state().job(id).stream())
                .filter(job -> job.state() == JobState.CHECKPOINTED && job.isBackup())
                .map(JobRecord::id)
                .toList();
        if (command != null) {
            command.checkpointedJobs.addAll(stopped);
        }
        return stopped.size();
    }

    /** Sends stop requests to agents in parallel, repeating each until the agent responds. */
    private final class Stops {
        final Set<UUID> requestedJobs = new TreeSet<>();
        private final Set<UUID> sentOrInFlight = ConcurrentHashMap.newKeySet();
        private final Map<UUID, String> responsesByJob = new ConcurrentHashMap<>();

        void requestStop(JobRecord job) {
            requestedJobs.add(job.id());
            if (sentOrInFlight.add(job.id())) {
                Thread.ofVirtual().name("checkpoint-" + job.id()).start(() -> sendStopRequest(job));
            }
        }

        private void sendStopRequest(JobRecord job) {
            try {
                services.checkpoint(job);
                responsesByJob.put(job.id(), "was asked to stop it and has not done so");
            } catch (RemoteException | RuntimeException e) {
                responsesByJob.put(job.id(), "does not answer: " + e.getMessage());
                if (!Retry.trySleep(STOP_RETRY_DELAY)) {
                    return;
                }
                sentOrInFlight.remove(job.id());
            }
        }

        /** Explains the abort, naming each open job, its client, its agent and the agent's response. */
        String abortReason(List<JobRecord> open) {
            StateQueries queries = stateStore.queries();
            return open.stream()
                            .map(j -> "%s job %s of client %s did not stop within %s s: its agent %s %s"
                                    .formatted(
                                            j.kind(),
                                            j.id(),
                                            queries.clientName(j.client()),
                                            SwitchoverTimeouts.STOP_TIMEOUT.toSeconds(),
                                            services.agentOf(j),
                                            responsesByJob.getOrDefault(j.id(), "does not answer")))
                            .collect(Collectors.joining("; "))
                    + ". The switchover is rolled back. Repair the agent or cancel the job, then run switchover again";
        }
    }

    /** Whether a pending switchover has outlived its timeout, so that no node drives it. It blocks new jobs until rolled back. */
    public static boolean isStale(PendingSwitchover drain, Instant now) {
        Instant since = Micros.toInstant(drain.sinceMicros());
        Duration timeout =
                drain.limitMillis() == 0 ? SwitchoverTimeouts.DEFAULT.total() : Duration.ofMillis(drain.limitMillis());
        return now.isAfter(since.plus(timeout));
    }

    /** Returns a message suffix with the unreplicated backups that block a switchover, and advice; empty if there are none. */
    static String describeBacklog(ClusterState state) {
        List<JobRecord> awaited = state.awaitedPieces();
        if (!awaited.isEmpty()) {
            return " Backups not there: %s. %s"
                    .formatted(summarizeByClient(awaited), ReplicationWaitRules.REVOKE_ADVICE);
        }
        return state.unprotectedPieces().isEmpty()
                ? ""
                : " Backups of revoked clients count only while a node is unreachable or not upgraded: "
                        + summarizeByClient(state.unprotectedPieces());
    }

    /** Lists the number and stored size of the backups per client, largest first. */
    private static String summarizeByClient(List<JobRecord> jobs) {
        Map<String, LongSummaryStatistics> byClient = new TreeMap<>();
        for (JobRecord job : jobs) {
            byClient.computeIfAbsent(job.row().orElseThrow().clientName(), _ -> new LongSummaryStatistics())
                    .accept(job.totals().bytesStored());
        }
        return byClient.entrySet().stream()
                .sorted(Comparator.comparingLong(client -> -client.getValue().getSum()))
                .limit(MAX_NAMED_CLIENTS)
                .map(client -> "%s of client %s, %s"
                        .formatted(
                                client.getValue().getCount(),
                                client.getKey(),
                                Sizes.of(client.getValue().getSum())))
                .collect(Collectors.joining("; "));
    }

    /** Waits until the other site has everything. @return false when it took too long */
    boolean awaitBarrier(Epoch next) throws InterruptedException {
        long deadline =
                System.nanoTime() + timeoutsOf(currentCommand.get()).barrier().toNanos();
        for (long left = 1; left > 0; left = deadline - System.nanoTime()) {
            if (!isStillPending(next)) {
                setAbortReason(currentCommand.get(), ROLLED_BACK_MESSAGE);
                return false;
            }
            if (isInSync(Duration.ofNanos(deadline - System.nanoTime()))) {
                stepListener.accept(
                        "barrier",
                        "chunks, catalog and cluster state are at site "
                                + next.site().word());
                return true;
            }
            Thread.sleep(POLL_INTERVAL);
        }
        return false;
    }

    /** Applies its own timeout, because a call to a stalled catalog could outlast the barrier. */
    private boolean isInSync(Duration timeout) throws InterruptedException {
        FutureTask<Boolean> inSync = new FutureTask<>(services::isInSync);
        Thread.ofVirtual().name("site-level").start(inSync);
        try {
            return inSync.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            return false;
        } catch (ExecutionException e) {
            throw e.getCause() instanceof RuntimeException failed ? failed : new IllegalStateException(e.getCause());
        }
    }
}
