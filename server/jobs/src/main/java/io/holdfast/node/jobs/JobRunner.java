package io.holdfast.node.jobs;

import io.grpc.Context;
import io.grpc.StatusRuntimeException;
import io.holdfast.agent.proto.v1.CancelRequest;
import io.holdfast.agent.proto.v1.DescribeRequest;
import io.holdfast.agent.proto.v1.JobEvent;
import io.holdfast.agent.proto.v1.JobOrder;
import io.holdfast.agent.proto.v1.LogLine;
import io.holdfast.agent.proto.v1.MediaAgentGrpc;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.common.SecurityAlarmSink;
import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.JobView;
import io.holdfast.node.state.NodeRpcClients;
import io.holdfast.node.state.RaftClusterStateStore;
import io.holdfast.node.state.StateQueries;
import io.holdfast.replication.state.JobRecord;
import io.holdfast.replication.state.JobState;
import io.holdfast.standard.EndReason;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Job;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.WireCodec;
import java.time.Duration;
import java.util.Iterator;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the cluster's open jobs while this node leads the active site: sends orders to agents, follows them, and writes each outcome
 * to the catalog and to Raft before the agent may discard it. Orders are rebuilt from the cluster state, so a new leader attaches
 * to running jobs. Each job has a virtual thread, and runs once it has its {@link JobSlots}. A job
 * whose agent ignores a stop request or stops reporting is ended without it ({@link AgentTimeouts}). A job takes a slot only once
 * its agent responds, so dead agents delay others by at most ten seconds per {@value #MAX_CONCURRENT_PROBES} unreachable machines.
 */
public final class JobRunner implements AutoCloseable {
    /** Limits the backups whose agents are being contacted, because each needs a connection. */
    private static final int MAX_CALLED = 512;

    private static final Duration CALL = Duration.ofSeconds(10);

    private static final Logger LOG = LoggerFactory.getLogger(JobRunner.class);

    /** Long enough for an agent that a script has only just started. */
    private static final Duration NEW_AGENT_LOST_AFTER = Duration.ofSeconds(5);

    private static final Duration RETRY_PAUSE = Duration.ofMillis(500);

    private final RaftClusterStateStore log;
    private final NodeRpcClients peers;
    private final JobProgressTracker journal;
    private final SecurityAlarmSink alarms;
    private final JobFinalizer ends;
    private final DeviceSettingsJobRunner settings;
    private final ImportTracker imports;
    private final Map<UUID, Follower> running = new ConcurrentHashMap<>();

    /** Jobs that this node failed to end. They are left to the next leader. */
    private final Set<UUID> stuck = ConcurrentHashMap.newKeySet();

    private final StorageCapacityCache capacities;
    private final JobSlots slots;
    private final Semaphore lobby = new Semaphore(MAX_CALLED, true);

    private final BooleanSupplier commands;
    private final Preparation preparation;
    private volatile boolean working;

    /** How long an agent may be unreachable, or claim a higher epoch that no node confirms, before its job fails. */
    private final Supplier<Duration> agentLostAfter;

    /** A step that runs before a job's order is sent to its agent. */
    public interface Preparation {
        /**
         * Must be idempotent, and return early when the thread's gRPC {@link Context} is cancelled.
         *
         * @param log receives lines for the job's log
         * @throws RemoteException if the step should be retried
         * @throws ApiException if the job cannot run
         */
        void prepare(JobRecord job, Consumer<LogLine> log)
                throws RemoteException, InterruptedException;
    }

    /** The state of the thread that follows one job. */
    private static final class Follower {
        final AgentTimeouts patience = new AgentTimeouts(System.nanoTime());

        /** Ensures that the job is ended only once, either by the agent's outcome or by a timeout. */
        final AtomicBoolean ends = new AtomicBoolean();

        /** True from the agent's first response until the job releases its slot. */
        volatile boolean atWork;

        volatile boolean reads;

        /** See {@link JobRunner#failFast}. */
        volatile boolean failsFast;

        /** Null unless the job is waiting. */
        volatile @Nullable WaitReason waitsFor;

        // These four fields are confined to the job's thread.
        boolean hasSlot;
        boolean hasBegun;
        boolean isPrepared;
        long silentSince;

        volatile @Nullable Thread thread;
        volatile Context.@Nullable CancellableContext call;
        final Context.CancellableContext preparing = Context.ROOT.withCancellation();

        void leave(JobSlots.Claim slot) {
            atWork = false;
            hasSlot = false;
            slot.close();
        }

        void interrupt() {
            Thread current = thread;
            if (current != null) {
                current.interrupt();
            }
        }

        void hangUp() {
            Context.CancellableContext current = call;
            if (current != null) {
                current.cancel(null);
            }
        }
    }

    /**
     * @param alarms receives alarms about false reports from agents
     * @param mayCommand whether this node may command agents; a paused process may have lost that right
     */
    public JobRunner(
            RaftClusterStateStore log,
            NodeRpcClients peers,
            JobProgressTracker journal,
            SecurityAlarmSink alarms,
            BooleanSupplier commands,
            Preparation preparation,
            Duration agentLostAfter) {
        this(
                log,
                peers,
                journal,
                alarms,
                commands,
                preparation,
                JobFinalizer.LOST_AFTER,
                () -> agentLostAfter);
    }

    JobRunner(
            RaftClusterStateStore log,
            NodeRpcClients peers,
            JobProgressTracker journal,
            SecurityAlarmSink alarms,
            BooleanSupplier commands,
            Preparation preparation,
            Duration lostAfter,
            Supplier<Duration> agentLostAfter) {
        this.agentLostAfter = agentLostAfter;
        this.commands = commands;
        this.preparation = preparation;
        this.log = log;
        this.peers = peers;
        this.capacities = new StorageCapacityCache(peers);
        this.slots = new JobSlots(capacities::of);
        this.journal = journal;
        this.alarms = alarms;
        this.ends = new JobFinalizer(log, peers, journal, alarms, lostAfter);
        this.settings = new DeviceSettingsJobRunner(peers, journal, alarms);
        this.imports = new ImportTracker(journal);
    }

    /** Returns the receiver of import reports. Imports do not run on an agent. */
    public ImportTracker imports() {
        return imports;
    }

    /** Called when this node becomes the active site's leader: takes over every open job. */
    public void start() {
        working = true;
        stuck.clear();
        log.state().openJobs().forEach(job -> follow(job.id()));
    }

    /** Called when this node loses leadership: stops following the jobs, without ending them. */
    public void stop() {
        working = false;
        running.values().forEach(Follower::interrupt);
    }

    /** Follows an open job until its outcome is in Raft. Harmless when it is followed already. */
    public void follow(UUID job) {
        if (!working) {
            return;
        }
        journal.makeRoomFor(running.size());
        running.computeIfAbsent(
                job,
                id -> {
                    Follower follower = new Follower();
                    follower.thread =
                            Thread.ofVirtual()
                                    .name("job-" + id)
                                    .start(() -> runGuarded(id, follower));
                    return follower;
                });
    }

    /** Makes a job fail within seconds if nothing listens at its agent's address. For new and roaming agents. */
    public void failFast(UUID job) {
        Follower follower = running.get(job);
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
            imports.cancel(
                    job.id(),
                    reason == CancelRequest.Reason.CHECKPOINT
                            ? "Stopped for a switchover; run the import again"
                            : "Cancelled on request");
            return;
        }
        Follower follower = running.get(job.id());
        if (follower != null) {
            follower.patience.asked(reason, System.nanoTime());
            follower.preparing.cancel(null);
        }
        tellToStop(job, reason);
    }

    private void tellToStop(JobRecord job, CancelRequest.Reason reason) throws RemoteException {
        Endpoint agent = JobPlanner.agentOf(StateQueries.in(log.state()), job);
        try {
            peers.agent(agent, job.client(), Duration.ofSeconds(10))
                    .cancel(
                            CancelRequest.newBuilder()
                                    .setContext(peers.context())
                                    .setJob(WireCodec.bytes(job.id()))
                                    .setReason(reason)
                                    .build());
        } catch (StatusRuntimeException e) {
            throw AgentReportTruncator.refusal(e);
        }
    }

    /** Ends the jobs whose agents have timed out or were revoked. Called periodically. */
    void endOverdue(long nowNanos) {
        peers.cutRevoked(); // their jobs reconnect, and reject the revoked agent
        slots.refresh();

        for (Map.Entry<UUID, Follower> entry : running.entrySet()) {
            Follower follower = entry.getValue();
            Optional<AgentTimeouts.Verdict> verdict = follower.patience.verdict(nowNanos);
            Optional<JobRecord> job =
                    log.state().job(entry.getKey()).filter(j -> j.state() == JobState.OPEN);
            if (verdict.isEmpty() || job.isEmpty() || !follower.ends.compareAndSet(false, true)) {
                continue;
            }
            Thread.ofVirtual()
                    .name("end-" + entry.getKey())
                    .start(() -> endWithout(job.get(), verdict.get(), follower));
        }
    }

    private void endWithout(JobRecord job, AgentTimeouts.Verdict verdict, Follower follower) {
        LOG.warn("Job {} of {}: {}", job.id(), ends.subject(job), verdict.why());
        try {
            String message =
                    verdict.state() == JobState.CHECKPOINTED
                            ? JobDrainPlanner.message(job, log.state().draining())
                            : "";
            journal.error(job.id(), verdict.why());
            ends.commitEnd(
                    job,
                    verdict.state(),
                    EndReason.AGENT_UNREACHABLE,
                    message.isEmpty() ? verdict.why() : message + ". " + verdict.why());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            follower.hangUp();
        }
    }

    /** Whether a job's agent has responded and is not done, so that the job holds or awaits a slot. */
    public boolean isAtWork(UUID job) {
        Follower follower = running.get(job);
        return follower != null && follower.atWork;
    }

    /** Whether a job's agent has reported reading any data. */
    public boolean isReading(UUID job) {
        Follower follower = running.get(job);
        return follower != null && follower.reads;
    }

    /** Blocks briefly when a storage is asked for the first time. */
    public StorageCapacity capacityOf(Endpoint storage) {
        return capacities.of(storage);
    }

    /** One reason for each open job that waits. */
    public Stream<WaitReason> waits() {
        return running.values().stream().flatMap(follower -> Stream.ofNullable(follower.waitsFor));
    }

    /** Whether no job is being followed. */
    public boolean idle() {
        return running.isEmpty();
    }

    /** Follows all open jobs, including those whose opening this node learned of late. */
    void followAll() {
        log.state().openJobs().stream()
                .map(JobRecord::id)
                .filter(id -> !stuck.contains(id))
                .forEach(this::follow);
    }

    private void runGuarded(UUID id, Follower follower) {
        Optional<JobRecord> job = log.state().job(id);
        boolean backup = job.filter(JobRecord::isBackup).isPresent();
        Consumer<WaitReason> waits = reason -> waits(id, follower, reason);
        try (JobSlots.Claim part = slots.new Claim(backup, waits, follower.preparing);
                JobSlots.Claim slot = slots.new Claim(backup, waits, follower.preparing)) {
            if (job.isPresent()) {
                new OtherMachineBackups(log, peers, this::follow)
                        .before(job.get(), follower.patience::wasAsked);
                if (job.get().jobKind().takesClientSlot()) {
                    part.ofClient(job.get().client());
                }
                goesOn(id, follower);
                run(id, follower, slot);
            }
        } catch (InterruptedException e) {
            LOG.info("Job {} is left to the next leader", id);
        } catch (RuntimeException e) {
            LOG.error("Job {} cannot be completed: {}", id, e.toString(), e);
            giveUp(id, e);
        } finally {
            running.remove(id);
        }
    }

    private void waits(UUID id, Follower follower, WaitReason reason) {
        follower.waitsFor = reason;
        journal.waitsFor(id, reason.what());
    }

    private void goesOn(UUID id, Follower follower) {
        if (follower.waitsFor != null) {
            follower.waitsFor = null;
            journal.waitsNoMore(id);
        }
    }

    /** Fails a job after an unexpected exception, because a job that stays open would block every switchover. */
    private void giveUp(UUID id, RuntimeException why) {
        try {
            Optional<JobRecord> job =
                    log.state().job(id).filter(j -> j.state() == JobState.OPEN && working);
            if (job.isPresent()) {
                ends.refuse(
                        job.get(),
                        "The server could not complete the job: "
                                + why
                                + ". This is a bug in holdfast; the node's log says more");
                return;
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (RuntimeException e) {
            LOG.error("Job {} stays open", id, e);
        }
        stuck.add(id);
    }

    private void run(UUID id, Follower follower, JobSlots.Claim slot) throws InterruptedException {
        follower.silentSince = System.nanoTime();
        while (working) {
            if (!commands.getAsBoolean()) {
                Thread.sleep(RETRY_PAUSE);
                continue;
            }
            Optional<JobRecord> record = log.state().job(id);
            if (record.isEmpty() || record.get().state() != JobState.OPEN || follower.ends.get()) {
                return;
            }
            try {
                if (record.get().isImport()) {
                    ends.end(record.get(), imports.await(id));
                    return;
                }
                if (!follower.hasSlot) {
                    takeSlot(record.get(), follower, slot);
                    continue; // the job may have ended meanwhile
                }
                if (!follower.isPrepared) {
                    long from = System.nanoTime();
                    prepare(record.get(), follower);
                    follower.silentSince += System.nanoTime() - from;
                    follower.isPrepared = true;
                    continue; // the job may have ended meanwhile
                }
                Outcome outcome = order(record.get(), follower);
                follower.leave(slot); // so that an unreachable catalog delays only its own clients
                if (follower.ends.compareAndSet(false, true)) {
                    ends.end(record.get(), believed(record.get(), outcome, follower));
                }
                return;
            } catch (ApiException e) {
                ends.refuse(
                        record.get(),
                        e.kind() == ApiException.Kind.USAGE ? EndReason.REFUSED : EndReason.OTHER,
                        e.getMessage() + ". " + e.next());
                return;
            } catch (RemoteException.Refused e) {
                if (e.stale()) {
                    log.refusedBy("catalog of job " + id, e);
                    return;
                }
                ends.refuse(
                        record.get(), StateQueries.in(log.state()).readable("" + e.getMessage()));
                return;
            } catch (HigherEpoch e) {
                // Only nodes are trusted about the epoch, and they are polled continuously.
                if (System.nanoTime() - follower.silentSince > agentLostAfter.get().toNanos()) {
                    refuseOvertaken(record.get(), e);
                    return;
                }
                Thread.sleep(RETRY_PAUSE);
            } catch (Followed e) {
                follower.hasBegun = true;
                follower.silentSince = System.nanoTime();
                Thread.sleep(RETRY_PAUSE);
            } catch (RemoteException e) {
                long silent = System.nanoTime() - follower.silentSince;
                Optional<String> notConnected = AgentReportTruncator.connectFailure(e);
                boolean unreached = !follower.hasBegun && notConnected.isPresent();
                if (silent
                        > (unreached && follower.failsFast
                                        ? NEW_AGENT_LOST_AFTER
                                        : agentLostAfter.get())
                                .toNanos()) {
                    ends.endUnanswered(
                            record.get(), silent, notConnected.orElse("" + e.getMessage()));
                    return;
                }
                if (follower.hasBegun) {
                    Thread.sleep(RETRY_PAUSE); // the agent may still be working, so the job keeps its slot
                } else {
                    if (unreached) {
                        follower.waitsFor = WaitReason.AGENT;
                        journal.waitsFor(id, "its agent, which does not answer");
                    }
                    follower.leave(slot);
                    Thread.sleep(RETRY_PAUSE.plusNanos(silent / 10));
                }
            }
        }
    }

    /**
     * If the job is stopped meanwhile, notifies the agent. The order is still sent, since an earlier leader may have started
     * it.
     */
    private void prepare(JobRecord job, Follower follower)
            throws RemoteException, InterruptedException {
        Context before = follower.preparing.attach();
        try {
            preparation.prepare(job, line -> journal.line(job.id(), line));
            DedupDomainMoveSender.before(job, StateQueries.in(log.state()), peers);
        } catch (ApiException | RemoteException e) {
            if (!follower.patience.wasAsked()) {
                throw e;
            }
        } finally {
            follower.preparing.detach(before);
        }
        Optional<CancelRequest.Reason> stopped = follower.patience.reason();
        if (stopped.isPresent()) {
            try {
                tellToStop(job, stopped.get());
            } catch (RemoteException.Refused e) {
                if (e.stale()) {
                    throw new HigherEpoch(e);
                }
                throw e;
            }
        }
    }

    /** Probes the agent, then waits for a slot. Time spent queueing does not count towards the agent's timeout. */
    private void takeSlot(JobRecord job, Follower follower, JobSlots.Claim slot)
            throws RemoteException, InterruptedException {
        boolean queues = job.isBackup(); // dead agents delay no restore
        long from = System.nanoTime();
        if (queues) {
            lobby.acquire();
        }
        follower.silentSince += System.nanoTime() - from;
        boolean oldAgent;
        try {
            oldAgent = isOldAgent(job);
        } finally {
            if (queues) {
                lobby.release();
            }
        }
        follower.atWork = true;
        from = System.nanoTime();
        Job.Pair pair = job.job().pairs().getFirst();
        Endpoint storage = (job.isBackup() ? pair.output() : pair.input()).endpoint();
        slot.atStorage(StateQueries.in(log.state()).now(storage).orElse(storage), oldAgent);
        follower.silentSince += System.nanoTime() - from;
        follower.hasSlot = true;
        goesOn(job.id(), follower);
    }

    /** Also serves as the reachability probe. A refusal counts as reachable, and is reported when the order is sent. */
    private boolean isOldAgent(JobRecord job) throws RemoteException {
        Endpoint agent = JobPlanner.agentOf(StateQueries.in(log.state()), job);
        try {
            return !peers.agent(agent, job.client(), CALL)
                    .describe(DescribeRequest.newBuilder().setContext(peers.context()).build())
                    .getCanAsk();
        } catch (StatusRuntimeException e) {
            RemoteException remote = AgentReportTruncator.refusal(e);
            if (!(remote instanceof RemoteException.Refused)) {
                throw remote;
            }
            return false;
        }
    }

    /** The event stream broke after the agent had responded. The runner reattaches and restarts the agent's timeout. */
    private static final class Followed extends RuntimeException {
        Followed(Throwable cause) {
            super(cause);
        }
    }

    /** The agent says that it has accepted a higher epoch. */
    private static final class HigherEpoch extends RuntimeException {
        HigherEpoch(RemoteException.Refused cause) {
            super(cause.getMessage(), cause);
        }
    }

    private void refuseOvertaken(JobRecord job, HigherEpoch e) throws InterruptedException {
        String message =
                "The agent follows a failover that this node does not know of: " + e.getMessage();
        alarms.raise(ends.subject(job), SecurityAlarmSink.FOREIGN_EPOCH, message);
        ends.refuse(
                job,
                message
                        + ". If DR has taken over, it backs this client up now; if DR was lost since, restart this site's nodes. If DR never took over, check that machine, then reinstall its agent");
    }

    /**
     * Accepts a CHECKPOINTED outcome only during a switchover. Each one spawns a successor job, so a compromised agent could
     * otherwise evict all other jobs from the cluster state within hours. The first is always accepted, since an earlier leader may
     * have requested it for an aborted switchover. A cancelled job is never resumed.
     */
    private Outcome believed(JobRecord job, Outcome said, Follower follower) {
        if (said.getState() != Outcome.State.CHECKPOINTED) {
            return said;
        }
        if (follower.patience.reason().equals(Optional.of(CancelRequest.Reason.ON_REQUEST))) {
            return said.toBuilder().setState(Outcome.State.CANCELLED).build();
        }
        if (job.continues().isEmpty()
                || follower.patience.wasAsked()
                || log.state().draining().isPresent()) {
            return said;
        }
        String message =
                "The agent keeps reporting that a switchover stopped its backup, but there is none";
        alarms.raise(ends.subject(job), SecurityAlarmSink.FALSE_REPORT, message);
        return said.toBuilder().setState(Outcome.State.FAILED).setMessage(message).build();
    }

    private Outcome order(JobRecord job, Follower follower)
            throws RemoteException, InterruptedException {
        StateQueries lookup = StateQueries.in(log.state());
        if (DeviceSettingsJobRunner.isOf(job)) {
            return settings.run(lookup, job);
        }
        JobOrder order = orderOf(lookup, job);
        Endpoint endpoint = JobPlanner.agentOf(lookup, job);
        journal.attach(job.id(), order.getInput(), order.getOutput());
        boolean heard = false;
        Context.CancellableContext call = Context.current().withCancellation();
        Context before = call.attach();
        follower.call = call;
        try {
            follower.patience.heard(System.nanoTime());
            MediaAgentGrpc.MediaAgentBlockingStub agent = peers.agent(endpoint, job.client());
            Iterator<JobEvent> events = agent.run(order);
            JobEventRateLimiter pace = new JobEventRateLimiter();
            while (events.hasNext()) {
                JobEvent event = events.next();
                pace.heard(event);
                heard = true;
                follower.patience.heard(System.nanoTime());
                switch (event.getEventCase()) {
                    case PROGRESS -> {
                        follower.reads =
                                event.getProgress().getFiles() > 0
                                        || event.getProgress().getBytesRead() > 0;
                        journal.progress(job.id(), AgentReportTruncator.brief(event.getProgress()));
                    }
                    case LOG -> journal.line(job.id(), AgentReportTruncator.brief(event.getLog()));
                    case OUTCOME -> {
                        Outcome outcome = AgentReportTruncator.brief(event.getOutcome());
                        journal.progress(job.id(), outcome.getTotals());
                        return outcome;
                    }
                    case EVENT_NOT_SET ->
                            LOG.debug("Job {}: {} sent an unknown event", job.id(), endpoint);
                }
            }
            throw new RemoteException.Unknown(
                    "Agent "
                            + endpoint
                            + " ended the stream of job "
                            + job.id()
                            + " without outcome",
                    null);
        } catch (StatusRuntimeException e) {
            RemoteException remote = AgentReportTruncator.refusal(e);
            if (remote instanceof RemoteException.Refused refused && refused.stale()) {
                throw new HigherEpoch(refused);
            }
            if (heard && !(remote instanceof RemoteException.Refused)) {
                throw new Followed(remote);
            }
            throw remote;
        } finally {
            follower.patience.hungUp();
            follower.call = null;
            call.detach(before);
            call.cancel(null);
        }
    }

    /** The order of an open job, with its ticket. */
    public JobOrder orderOf(StateQueries lookup, JobRecord job) throws RemoteException {
        return new JobOrderFactory(peers).of(lookup, job);
    }

    public static JobView.State stateOf(JobState state) {
        return JobView.State.valueOf(state.name());
    }

    @Override
    public void close() {
        stop();
    }
}
