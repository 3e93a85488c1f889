package io.holdfast.node.jobs;

import io.grpc.Context;
import io.holdfast.agent.proto.v1.CancelRequest;
import io.holdfast.agent.proto.v1.JobOrder;
import io.holdfast.agent.proto.v1.LogLine;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.JobView;
import io.holdfast.node.jobs.JobExecutor.Attempt;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.standard.EndReason;
import io.holdfast.standard.Endpoint;
import io.holdfast.transport.wire.RemoteException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the cluster's open jobs while this node leads the active site: hands each to the {@link JobExecutor} of its kind, and writes each outcome
 * to the catalog and to Raft before the agent may discard it. Orders are rebuilt from the cluster state, so a new leader attaches
 * to running jobs. Each job has a virtual thread, and runs once it has its {@link JobSlots}. A job
 * whose agent ignores a stop request or stops reporting is ended without it ({@link AgentTimeouts}). A job takes a slot only once
 * its agent responds, so dead agents delay others by at most ten seconds per {@value #MAX_CONCURRENT_PROBES} unreachable machines.
 */
public final class JobRunner implements AutoCloseable {
    /** Limits the backups whose agents are being contacted, because each needs a connection. */
    private static final int MAX_CONCURRENT_PROBES = 512;

    private static final Logger LOG = LoggerFactory.getLogger(JobRunner.class);

    /** Long enough for an agent that a script has only just started. */
    private static final Duration FAIL_FAST_TIMEOUT = Duration.ofSeconds(5);

    private static final Duration RETRY_DELAY = Duration.ofMillis(500);

    private final RaftClusterStateStore stateStore;
    private final NodeRpcClients rpcClients;
    private final JobProgressTracker progressTracker;
    private final SecurityAlarmSink alarms;
    private final JobFinalizer finalizer;
    private final AgentExecutor agents;
    private final DeviceSettingsExecutor devices;
    private final ImportTracker importTracker;
    private final UndoCopier undoCopier;
    private final Map<UUID, JobFollower> followersByJob = new ConcurrentHashMap<>();

    /** Jobs that this node failed to end. They are left to the next leader. */
    private final Set<UUID> stuckJobs = ConcurrentHashMap.newKeySet();

    private final StorageCapacityCache capacities;
    private final JobSlots slots;
    private final Semaphore probePermits = new Semaphore(MAX_CONCURRENT_PROBES, true);

    private final BooleanSupplier mayCommand;
    private final Preparation preparation;
    private volatile boolean leading;

    /** How long an agent may be unreachable, or claim a higher epoch that no node confirms, before its job fails. */
    private final Supplier<Duration> agentTimeout;

    /** A step that runs before a job's order is sent to its agent. */
    public interface Preparation {
        /**
         * Must be idempotent, and return early when the thread's gRPC {@link Context} is cancelled.
         *
         * @param log receives lines for the job's log
         * @throws RemoteException if the step should be retried
         * @throws ApiException if the job cannot run
         */
        void prepare(JobRecord job, Consumer<LogLine> log) throws RemoteException, InterruptedException;
    }

    /**
     * @param alarms receives alarms about false reports from agents
     * @param mayCommand whether this node may command agents; a paused process may have lost that right
     */
    public JobRunner(
            RaftClusterStateStore stateStore,
            NodeRpcClients rpcClients,
            JobProgressTracker progressTracker,
            SecurityAlarmSink alarms,
            BooleanSupplier mayCommand,
            Preparation preparation,
            Duration agentTimeout) {
        this(
                stateStore,
                rpcClients,
                progressTracker,
                alarms,
                mayCommand,
                preparation,
                JobFinalizer.RETRY_TIMEOUT,
                () -> agentTimeout);
    }

    JobRunner(
            RaftClusterStateStore stateStore,
            NodeRpcClients rpcClients,
            JobProgressTracker progressTracker,
            SecurityAlarmSink alarms,
            BooleanSupplier mayCommand,
            Preparation preparation,
            Duration finalizerTimeout,
            Supplier<Duration> agentTimeout) {
        this.agentTimeout = agentTimeout;
        this.mayCommand = mayCommand;
        this.preparation = preparation;
        this.stateStore = stateStore;
        this.rpcClients = rpcClients;
        this.capacities = new StorageCapacityCache(rpcClients);
        this.slots = new JobSlots(capacities::get);
        this.progressTracker = progressTracker;
        this.alarms = alarms;
        this.finalizer = new JobFinalizer(stateStore, rpcClients, progressTracker, alarms, finalizerTimeout);
        this.agents = new AgentExecutor(stateStore, rpcClients, progressTracker);
        this.devices = new DeviceSettingsExecutor(stateStore, rpcClients, progressTracker, alarms);
        this.importTracker = new ImportTracker(progressTracker);
        this.undoCopier = new UndoCopier(stateStore, progressTracker, this);
    }

    /** Returns the receiver of import reports. Imports do not run on an agent. */
    public ImportTracker importTracker() {
        return importTracker;
    }

    /** Called when this node becomes the active site's leader: takes over every open job. */
    public void start() {
        leading = true;
        stuckJobs.clear();
        stateStore.state().openJobs().forEach(job -> follow(job.id()));
    }

    /** Called when this node loses leadership: stops following the jobs, without ending them. */
    public void stop() {
        leading = false;
        followersByJob.values().forEach(JobFollower::interrupt);
    }

    /** Follows an open job until its outcome is in Raft. Harmless when it is followed already. */
    public void follow(UUID job) {
        if (!leading) {
            return;
        }
        progressTracker.setRunningJobCount(followersByJob.size());
        followersByJob.computeIfAbsent(job, id -> {
            JobFollower follower = new JobFollower();
            follower.thread = Thread.ofVirtual().name("job-" + id).start(() -> runGuarded(id, follower));
            return follower;
        });
    }

    /** Makes a job fail within seconds if nothing listens at its agent's address. For new and roaming agents. */
    public void failFast(UUID job) {
        JobFollower follower = followersByJob.get(job);
        if (follower != null) {
            follower.failsFast = true;
        }
    }

    /** Asks the agent of a running job to stop. */
    public void cancel(JobRecord job) throws RemoteException {
        stop(job, CancelRequest.Reason.ON_REQUEST);
    }

    /** Asks the agent to stop a job, so that a successor job can continue it. */
    public void checkpoint(JobRecord job) throws RemoteException {
        stop(job, CancelRequest.Reason.CHECKPOINT);
    }

    private void stop(JobRecord job, CancelRequest.Reason reason) throws RemoteException {
        if (job.isImport()) {
            importTracker.cancel(
                    job.id(),
                    reason == CancelRequest.Reason.CHECKPOINT
                            ? "Stopped for a switchover; run the import again"
                            : "Cancelled on request");
            return;
        }
        JobFollower follower = followersByJob.get(job.id());
        if (follower != null) {
            follower.timeouts.recordStopRequest(reason, System.nanoTime());
            follower.preparationContext.cancel(null);
        }
        agents.sendStopRequest(job, reason);
    }

    /** Ends the jobs whose agents have timed out or were revoked. Called periodically. */
    void endTimedOutJobs(long nowNanos) {
        rpcClients.closeRevokedChannels(); // their jobs reconnect, and reject the revoked agent
        slots.refresh();

        for (Map.Entry<UUID, JobFollower> entry : followersByJob.entrySet()) {
            JobFollower follower = entry.getValue();
            Optional<AgentTimeouts.Verdict> verdict = follower.timeouts.verdictIfExpired(nowNanos);
            Optional<JobRecord> job = openJob(entry.getKey());
            if (verdict.isEmpty() || job.isEmpty() || !follower.endClaimed.compareAndSet(false, true)) {
                continue;
            }
            Thread.ofVirtual()
                    .name("end-" + entry.getKey())
                    .start(() -> endWithoutAgent(job.get(), verdict.get(), follower));
        }
    }

    private void endWithoutAgent(JobRecord job, AgentTimeouts.Verdict verdict, JobFollower follower) {
        LOG.warn("Job {} of {}: {}", job.id(), finalizer.alarmSubject(job), verdict.message());
        try {
            String message = verdict.state() == JobState.CHECKPOINTED
                    ? JobDrainPlanner.checkpointMessage(job, stateStore.state().pendingSwitchover())
                    : "";
            progressTracker.appendError(job.id(), verdict.message());
            finalizer.commitEnd(
                    job,
                    verdict.state(),
                    EndReason.AGENT_UNREACHABLE,
                    message.isEmpty() ? verdict.message() : message + ". " + verdict.message());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            follower.cancelCall();
        }
    }

    /** Whether a job's agent has responded and is not done, so that the job holds or awaits a slot. */
    public boolean isAgentActive(UUID job) {
        JobFollower follower = followersByJob.get(job);
        return follower != null && follower.agentActive;
    }

    /** Whether a job's agent has reported reading any data. */
    public boolean isReading(UUID job) {
        JobFollower follower = followersByJob.get(job);
        return follower != null && follower.reading;
    }

    /** Blocks briefly when a storage is asked for the first time. */
    public StorageCapacity capacityOf(Endpoint storage) {
        return capacities.get(storage);
    }

    /** One reason for each open job that waits. */
    public Stream<WaitReason> waitReasons() {
        return followersByJob.values().stream().flatMap(follower -> Stream.ofNullable(follower.waitReason));
    }

    /** The slot that a job waits for, although its agent answers. */
    public Optional<WaitReason> slotAwaitedBy(UUID job) {
        return Optional.ofNullable(followersByJob.get(job))
                .map(follower -> follower.waitReason)
                .filter(why -> !why.equals(WaitReason.AGENT));
    }

    /** Whether no job is being followed. */
    public boolean isIdle() {
        return followersByJob.isEmpty();
    }

    /** Follows all open jobs, including those whose opening this node learned of late. */
    void followAll() {
        stateStore.state().openJobs().stream()
                .map(JobRecord::id)
                .filter(id -> !stuckJobs.contains(id))
                .forEach(this::follow);
    }

    private void runGuarded(UUID id, JobFollower follower) {
        Optional<JobRecord> job = stateStore.state().job(id);
        JobSlots.Kind kind = job.map(JobSlots.Kind::of).orElse(JobSlots.Kind.RESTORE);
        Consumer<WaitReason> onWait = reason -> markWaiting(id, follower, reason);
        try (JobSlots.Claim clientSlot = slots.new Claim(kind, onWait, follower.preparationContext);
                JobSlots.Claim slot = slots.new Claim(kind, onWait, follower.preparationContext)) {
            if (job.isPresent()) {
                new OtherMachineBackups(stateStore, rpcClients, this::follow)
                        .runBefore(job.get(), follower.timeouts::isStopRequested);
                if (!undoCopier.awaitPredecessor(job.get(), follower.timeouts::isStopRequested)) {
                    finalizer.fail(
                            job.get(),
                            EndReason.REFUSED,
                            "Not begun, because the step of the undo before it is not complete");
                    return;
                }
                if (JobMachine.takesClientSlot(job.get())) {
                    clientSlot.acquireClientSlot(job.get().client());
                }
                clearWaiting(id, follower);
                run(id, follower, slot);
            }
        } catch (InterruptedException e) {
            LOG.info("Job {} is left to the next leader", id);
        } catch (RuntimeException e) {
            LOG.error("Job {} cannot be completed: {}", id, e.toString(), e);
            failAfterError(id, e);
        } finally {
            followersByJob.remove(id);
        }
    }

    private Optional<JobRecord> openJob(UUID id) {
        return stateStore.state().job(id).filter(job -> job.state() == JobState.OPEN);
    }

    private void markWaiting(UUID id, JobFollower follower, WaitReason reason) {
        follower.waitReason = reason;
        progressTracker.markWaiting(id, reason.description());
    }

    private void clearWaiting(UUID id, JobFollower follower) {
        if (follower.waitReason != null) {
            follower.waitReason = null;
            progressTracker.clearWaiting(id);
        }
    }

    /** Fails a job after an unexpected exception, because a job that stays open would block every switchover. */
    private void failAfterError(UUID id, RuntimeException cause) {
        try {
            Optional<JobRecord> job = openJob(id).filter(_ -> leading);
            if (job.isPresent()) {
                finalizer.fail(
                        job.get(),
                        "The server could not complete the job: %s. This is a bug in holdfast; the node's log says more"
                                .formatted(cause));
                return;
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (RuntimeException e) {
            LOG.error("Job {} stays open", id, e);
        }
        stuckJobs.add(id);
    }

    private void run(UUID id, JobFollower follower, JobSlots.Claim slot) throws InterruptedException {
        follower.silentSinceNanos = System.nanoTime();
        while (leading) {
            if (!mayCommand.getAsBoolean()) {
                Thread.sleep(RETRY_DELAY);
                continue;
            }
            JobRecord job = openJob(id).orElse(null);
            if (job == null || follower.endClaimed.get()) {
                return;
            }
            try {
                if (hasEnded(job, attempt(job, follower, slot), follower, slot)) {
                    return;
                }
            } catch (ApiException e) {
                finalizer.fail(
                        job,
                        e.kind() == ApiException.Kind.USAGE ? EndReason.REFUSED : EndReason.OTHER,
                        e.getMessage() + ". " + e.next());
                return;
            } catch (RemoteException.Refused e) {
                if (e.isStaleEpoch()) {
                    stateStore.onRefusal("catalog of job " + id, e);
                    return;
                }
                finalizer.fail(job, stateStore.queries().withDisplayNames("" + e.getMessage()));
                return;
            } catch (RemoteException e) {
                if (!awaitsAgent(job, e, follower, slot)) {
                    return;
                }
            }
        }
    }

    /** Takes the job's next step: its slot, its preparation, then its work. An import has no agent, and needs neither. */
    private Attempt attempt(JobRecord job, JobFollower follower, JobSlots.Claim slot)
            throws RemoteException, InterruptedException {
        if (!job.isImport() && !follower.hasSlot) {
            return takeSlot(job, follower, slot);
        }
        if (!job.isImport() && !follower.isPrepared) {
            return prepare(job, follower);
        }
        return executorOf(job).attempt(job, follower);
    }

    private JobExecutor executorOf(JobRecord job) {
        JobExecutor machine = DeviceSettingsExecutor.isSettingsJob(job) ? devices : agents;
        return switch (job.jobKind()) {
            case BACKUP, CONTINUOUS, UNDO_COPY, UNKNOWN -> machine;
            case RESTORE -> new RestoreExecutor(stateStore, undoCopier, machine);
            case IMPORT -> importTracker;
        };
    }

    /** Ends the job if the attempt decides it; otherwise waits until the next attempt is due. */
    private boolean hasEnded(JobRecord job, Attempt attempt, JobFollower follower, JobSlots.Claim slot)
            throws RemoteException, InterruptedException {
        switch (attempt) {
            case Attempt.Ended(Outcome outcome) -> {
                follower.releaseSlot(slot); // so that an unreachable catalog delays only its own clients
                if (follower.endClaimed.compareAndSet(false, true)) {
                    finalizer.end(job, validateCheckpoint(job, outcome, follower));
                }
                return true;
            }
            case Attempt.HigherEpoch(RemoteException.Refused refusal) -> {
                // Only nodes are trusted about the epoch, and they are polled continuously.
                if (System.nanoTime() - follower.silentSinceNanos
                        > agentTimeout.get().toNanos()) {
                    failForUnknownEpoch(job, refusal);
                    return true;
                }
                Thread.sleep(RETRY_DELAY);
            }
            case Attempt.Disconnected _ -> {
                follower.hasBegun = true;
                follower.silentSinceNanos = System.nanoTime();
                Thread.sleep(RETRY_DELAY);
            }
            case Attempt.Advanced _ -> {}
        }
        return false;
    }

    /** Waits before an agent that did not answer is asked again. Returns false if it was silent for so long that the job has failed. */
    private boolean awaitsAgent(JobRecord job, RemoteException failure, JobFollower follower, JobSlots.Claim slot)
            throws InterruptedException {
        long silent = System.nanoTime() - follower.silentSinceNanos;
        Optional<String> notConnected = AgentReportTruncator.connectFailure(failure);
        boolean unreached = !follower.hasBegun && notConnected.isPresent();
        Duration limit = unreached && follower.failsFast ? FAIL_FAST_TIMEOUT : agentTimeout.get();
        if (silent > limit.toNanos()) {
            finalizer.failUnreachable(job, silent, notConnected.orElse("" + failure.getMessage()));
            return false;
        }
        if (follower.hasBegun) {
            Thread.sleep(RETRY_DELAY); // the agent may still be working, so the job keeps its slot
            return true;
        }
        if (unreached) {
            follower.waitReason = WaitReason.AGENT;
            progressTracker.markWaiting(job.id(), "its agent, which does not answer");
        }
        follower.releaseSlot(slot);
        Thread.sleep(RETRY_DELAY.plusNanos(silent / 10));
        return true;
    }

    /**
     * If the job is stopped meanwhile, notifies the agent. The job order is still sent, since an earlier leader may have started
     * it.
     */
    private Attempt prepare(JobRecord job, JobFollower follower) throws RemoteException, InterruptedException {
        long from = System.nanoTime();
        Context before = follower.preparationContext.attach();
        try {
            preparation.prepare(job, line -> progressTracker.appendLog(job.id(), line));
            DedupDomainMoveSender.deliverBeforeJob(job, stateStore.queries(), rpcClients);
        } catch (ApiException | RemoteException e) {
            if (!follower.timeouts.isStopRequested()) {
                throw e;
            }
        } finally {
            follower.preparationContext.detach(before);
        }
        Optional<CancelRequest.Reason> stopped = follower.timeouts.requestedStopReason();
        if (stopped.isPresent()) {
            try {
                agents.sendStopRequest(job, stopped.get());
            } catch (RemoteException.Refused e) {
                if (e.isStaleEpoch()) {
                    return new Attempt.HigherEpoch(e);
                }
                throw e;
            }
        }
        follower.silentSinceNanos += System.nanoTime() - from;
        follower.isPrepared = true;
        return new Attempt.Advanced();
    }

    /** Probes the agent, then waits for a slot. Time spent queueing does not count towards the agent's timeout. */
    private Attempt takeSlot(JobRecord job, JobFollower follower, JobSlots.Claim slot)
            throws RemoteException, InterruptedException {
        boolean queues = job.isBackup(); // dead agents delay no restore
        long from = System.nanoTime();
        if (queues) {
            probePermits.acquire();
        }
        follower.silentSinceNanos += System.nanoTime() - from;
        try {
            var _ = agents.describe(job);
        } finally {
            if (queues) {
                probePermits.release();
            }
        }
        follower.agentActive = true;
        from = System.nanoTime();
        Endpoint storage = job.storageEnd().endpoint();
        slot.acquireStorageSlots(stateStore.queries().currentStorage(storage));
        follower.silentSinceNanos += System.nanoTime() - from;
        follower.hasSlot = true;
        clearWaiting(job.id(), follower);
        return new Attempt.Advanced();
    }

    private void failForUnknownEpoch(JobRecord job, RemoteException.Refused e) throws InterruptedException {
        String message = "The agent follows a failover that this node does not know of: " + e.getMessage();
        alarms.raise(finalizer.alarmSubject(job), SecurityAlarmSink.FOREIGN_EPOCH, message);
        finalizer.fail(
                job,
                message
                        + ". If DR has taken over, it backs this client up now; if DR was lost since, restart this site's nodes. If DR never took over, check that machine, then reinstall its agent");
    }

    /**
     * Accepts a CHECKPOINTED outcome only during a switchover. Each one spawns a successor job, so a compromised agent could
     * otherwise evict all other jobs from the cluster state within hours. The first is always accepted, since an earlier leader may
     * have requested it for an aborted switchover. A cancelled job is never resumed.
     */
    private Outcome validateCheckpoint(JobRecord job, Outcome reported, JobFollower follower) {
        if (reported.getState() != Outcome.State.CHECKPOINTED) {
            return reported;
        }
        if (follower.timeouts.requestedStopReason().equals(Optional.of(CancelRequest.Reason.ON_REQUEST))) {
            return reported.toBuilder().setState(Outcome.State.CANCELLED).build();
        }
        if (job.continues().isEmpty()
                || follower.timeouts.isStopRequested()
                || stateStore.state().pendingSwitchover().isPresent()) {
            return reported;
        }
        String message = "The agent keeps reporting that a switchover stopped its backup, but there is none";
        alarms.raise(finalizer.alarmSubject(job), SecurityAlarmSink.FALSE_REPORT, message);
        return reported.toBuilder()
                .setState(Outcome.State.FAILED)
                .setMessage(message)
                .build();
    }

    /** The order of an open job, with its ticket. */
    public JobOrder orderOf(StateQueries queries, JobRecord job) throws RemoteException {
        return JobOrderFactory.create(rpcClients, queries, job);
    }

    public static JobView.State toViewState(JobState state) {
        return JobView.State.valueOf(state.name());
    }

    @Override
    public void close() {
        stop();
    }
}
