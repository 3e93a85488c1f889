package io.holdfast.agent.service;

import io.holdfast.agent.piece.JobFailed;
import io.holdfast.agent.proto.v1.CancelRequest;
import io.holdfast.agent.proto.v1.ErrorDetail;
import io.holdfast.agent.proto.v1.JobOrder;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.proto.v1.RestoreOrder;
import io.holdfast.agent.push.PackageReceiver;
import io.holdfast.chunk.ChunkId;
import io.holdfast.common.ErrorText;
import io.holdfast.standard.EndReason;
import io.holdfast.standard.Epoch;
import io.holdfast.transport.wire.RemoteException;
import io.holdfast.transport.wire.RpcErrors;
import io.holdfast.transport.wire.WireCodec;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs an agent's jobs, and keeps their outcomes until a node acknowledges them. Thread-safe. */
final class AgentJobRunner implements PackageReceiver.Jobs {
    private static final Logger log = LoggerFactory.getLogger(AgentJobRunner.class);

    static final int MAX_RUNNING_JOBS = 2;
    static final int MAX_OPEN_JOBS = 64;
    private static final long STOP_TIMEOUT_MILLIS = 5_000;

    private final JobStateStore jobStateStore;
    private final JobTaskFactory taskFactory;
    private final Map<UUID, AgentJob> jobs = new ConcurrentHashMap<>();
    private final Semaphore jobSlots = new Semaphore(MAX_RUNNING_JOBS, true);
    private final Semaphore readGrantRestoreSlots = new Semaphore(MAX_RUNNING_JOBS, true);
    private volatile boolean closed;

    AgentJobRunner(JobStateStore jobStateStore, JobTaskFactory taskFactory) {
        this.jobStateStore = jobStateStore;
        this.taskFactory = taskFactory;
    }

    /** Returns the running or finished job with the job order's id, or starts a new one. */
    synchronized AgentJob findOrStartJob(JobOrder order, Epoch epoch) throws IOException {
        UUID id = WireCodec.uuid(order.getJob(), "job id");
        if (order.getRestore().getUndo() == RestoreOrder.Undo.SAVED && hasEndedUnsaved(id)) {
            forget(id);
        }
        AgentJob known = jobs.get(id);
        if (known != null) {
            return known;
        }
        Optional<JobStateStore.Finished> finished = jobStateStore.outcome(id);
        if (finished.isPresent()) {
            AgentJob job = new AgentJob(id, finished.get());
            jobs.put(id, job);
            return job;
        }
        if (closed) {
            throw RpcErrors.unavailable("This agent is stopping", "Try again");
        }
        if (jobs.values().stream().filter(job -> !job.hasEnded()).count() >= MAX_OPEN_JOBS) {
            throw RpcErrors.unavailable(
                    "This agent already has " + MAX_OPEN_JOBS + " jobs to do", "Try again when some have ended");
        }
        JobTask work = taskFactory.create(id, order, epoch);
        jobStateStore.begin(id, HookedBackupRunner.encodeCleanup(order));
        AgentJob job = new AgentJob(id);
        jobs.put(id, job);
        Semaphore permits = order.getRestore().hasGrant() ? readGrantRestoreSlots : jobSlots;
        if (JobTaskFactory.isContinuous(order.getBackup())) {
            job.markContinuous();
        }
        Thread.ofPlatform()
                .name("job-" + id)
                .daemon()
                .start(() -> runJob(job, work, job.isContinuous() ? new Semaphore(1) : permits));
        return job;
    }

    private boolean hasEndedUnsaved(UUID id) throws IOException {
        AgentJob job = jobs.get(id);
        return (job == null ? jobStateStore.outcome(id).map(JobStateStore.Finished::outcome) : job.outcome())
                .filter(outcome -> EndReason.ofWord(outcome.getReason()) == EndReason.UNSAVED)
                .isPresent();
    }

    private void runJob(AgentJob job, JobTask work, Semaphore permits) {
        Outcome.Builder outcome;
        boolean mayRun = false;
        try {
            while (!mayRun) {
                if (job.monitor().isCancelled()) {
                    throw new CancellationException("cancelled before it began");
                }
                mayRun = permits.tryAcquire(200, TimeUnit.MILLISECONDS);
            }
            outcome = work.perform(job.monitor());
        } catch (Throwable e) {
            outcome = outcomeOf(job, e);
        } finally {
            if (mayRun) {
                permits.release();
            }
        }
        Optional<ChunkId> part = job.monitor().partPiece();
        if (outcome.getPieceHeader().isEmpty() && part.isPresent()) {
            outcome.setPieceHeader(WireCodec.bytes(part.get()));
        }
        Outcome built = outcome.setTotals(job.monitor().progress()).build();
        log.info("job {} ended: {} {}", job.id(), built.getState(), built.getMessage());
        try {
            jobStateStore.finish(job.id(), job.closeLog(), built);
        } catch (IOException e) {
            // Still reported; after an agent restart the job would be reported as failed.
            log.error("outcome of job {} is not durable: {}", job.id(), e.getMessage());
        }
        job.end(built);
    }

    private static Outcome.Builder outcomeOf(AgentJob job, Throwable thrown) {
        Outcome.Builder outcome = Outcome.newBuilder();
        outcome.setMessage(ErrorText.of(thrown)).setReason(EndReason.OTHER.word());
        if (job.isCheckpointing()) {
            return checkpointOutcome();
        }
        if (job.isStopping()) {
            return outcome.setState(Outcome.State.FAILED)
                    .setReason(EndReason.AGENT_STOPPED.word())
                    .setMessage("The agent was stopped while the job was running; run it again");
        }
        if (job.monitor().isCancelled()) {
            return outcome.setState(Outcome.State.CANCELLED).setMessage("Cancelled on request");
        }
        return switch (thrown) {
            case RemoteException.Refused refused
            when refused.code() != ErrorDetail.Code.FULL
                    && refused.code() != ErrorDetail.Code.CORRUPT
                    && refused.code() != ErrorDetail.Code.NOT_FOUND -> outcome.setState(Outcome.State.REFUSED);
            case JobFailed failed ->
                outcome.setState(Outcome.State.FAILED).setReason(failed.reason().word());
            case IOException failed -> outcome.setState(Outcome.State.FAILED);
            default -> {
                log.error("job {} failed", job.id(), thrown);
                yield outcome.setState(Outcome.State.FAILED)
                        .setMessage("The agent failed: %s; see its own log, then run the job again"
                                .formatted(ErrorText.of(thrown)));
            }
        };
    }

    private static Outcome.Builder checkpointOutcome() {
        return Outcome.newBuilder()
                .setState(Outcome.State.CHECKPOINTED)
                .setMessage("Stopped for a switchover; data already stored is kept");
    }

    /** Cancels a job, and returns whether it was running. */
    synchronized boolean cancel(UUID id, CancelRequest.Reason reason) throws IOException {
        if (hasEndedUnsaved(id)) {
            forget(id); // so that its second order does not start it
        }
        AgentJob job = jobs.get(id);
        if (job == null && jobStateStore.outcome(id).isEmpty()) {
            // The order may still be in flight or queued at the node; the outcome keeps it from
            // starting.
            Outcome.Builder over = reason == CancelRequest.Reason.CHECKPOINT
                    ? checkpointOutcome()
                    : Outcome.newBuilder().setState(Outcome.State.CANCELLED).setMessage("Cancelled before it began");
            jobStateStore.finish(id, List.of(), over.build());
            return false;
        }
        if (job == null || job.hasEnded()) {
            return false;
        }
        job.cancel(reason);
        return true;
    }

    /** Drops the outcome of a job that has ended. */
    synchronized void forget(UUID id) throws IOException {
        AgentJob job = jobs.get(id);
        if (job != null && !job.hasEnded()) {
            throw RpcErrors.refused(
                    "Refused to forget job " + id + ": it is still running", "Wait for its outcome, or cancel it");
        }
        jobStateStore.forget(id);
        jobs.remove(id);
    }

    @Override
    public synchronized boolean isIdle() {
        return jobs.values().stream().allMatch(job -> job.hasEnded() || job.isContinuous());
    }

    @Override
    public synchronized boolean stopIfIdle() {
        boolean idle = isIdle();
        if (idle) {
            closed = true;
        }
        return idle;
    }

    /** Refuses new jobs, asks the open ones to stop, and returns those. */
    List<AgentJob> stop() {
        List<AgentJob> open;
        synchronized (this) {
            closed = true;
            open = jobs.values().stream().filter(job -> !job.hasEnded()).toList();
        }
        open.forEach(AgentJob::stop);
        return open;
    }

    static void awaitEnd(List<AgentJob> stopping) {
        try {
            for (AgentJob job : stopping) {
                if (!job.awaitEnd(STOP_TIMEOUT_MILLIS)) {
                    log.warn("job {} did not stop in time", job.id());
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
