package io.holdfast.agent.service;

import com.google.protobuf.InvalidProtocolBufferException;
import io.holdfast.agent.method.Method;
import io.holdfast.agent.piece.JobMonitor;
import io.holdfast.agent.proto.v1.BackupOrder;
import io.holdfast.agent.proto.v1.JobOrder;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.agent.stream.HookRunner;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Identifier;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs backups between their hooks ({@link HookRunner}), one at a time. The post-backup hook runs whatever the outcome, even after
 * an agent crash. For snapshot backups, the hooks enclose only the snapshot's creation. Thread-safe.
 */
final class HookedBackupRunner {
    private static final Logger log = LoggerFactory.getLogger(HookedBackupRunner.class);

    private final HookRunner hooks;
    private final JobStateStore jobStateStore;
    private final Semaphore hookPermit = new Semaphore(1, true);

    /** Starts, in the background, the post-backup hooks of the backups that a crash interrupted. */
    HookedBackupRunner(HookRunner hooks, JobStateStore jobStateStore) {
        this.hooks = hooks;
        this.jobStateStore = jobStateStore;
        if (!jobStateStore.pendingCleanups().isEmpty()) {
            Thread.ofPlatform().daemon().name("settle").start(this::runPendingCleanups);
        }
    }

    /** Encodes the post-backup hook to run if the agent crashes during this job; empty if there is none. */
    static byte[] encodeCleanup(JobOrder order) {
        return order.getBackup().getRunAfter().isEmpty()
                ? new byte[0]
                : JobOrder.newBuilder()
                        .setInput(order.getInput())
                        .setBackup(BackupOrder.newBuilder()
                                .setLevel(order.getBackup().getLevel())
                                .setRunAfter(order.getBackup().getRunAfter())
                                .setRunSeconds(order.getBackup().getRunSeconds()))
                        .build()
                        .toByteArray();
    }

    /** Wraps a backup in the hooks that its job order names. */
    JobTask withHooks(UUID id, BackupOrder order, String source, JobTask work) {
        return withHooks(id, order, source, work, outcome -> outcome.getState().name());
    }

    /** Returns a task that runs, in order: pre-backup hook, snapshot, post-backup hook, backup, snapshot removal. */
    JobTask withSnapshot(UUID id, BackupOrder order, String source, Method.FromSnapshot snapshot, JobTask reading) {
        JobTask taking = monitor -> {
            snapshot.take(monitor);
            return Outcome.newBuilder();
        };
        // Not COMPLETED, which could make the hook discard data that is not backed up yet.
        JobTask frozen = withHooks(id, order, source, taking, _ -> "SNAPSHOT");
        return monitor -> {
            Outcome.Builder outcome;
            boolean removed;
            try {
                snapshot.prepare(monitor);
                boolean afterFailed = frozen.perform(monitor).getAfterFailed();
                jobStateStore.begin(id, new byte[0]); // the hook has run, so no cleanup is pending
                outcome = reading.perform(monitor);
                if (afterFailed) {
                    markPostHookFailed(outcome, order);
                }
            } finally {
                removed = tryRemoveSnapshot(snapshot, monitor);
            }
            return removed
                    ? outcome
                    : outcome.setState(Outcome.State.COMPLETED_WITH_WARNINGS)
                            .setWarnings(outcome.getWarnings() + 1)
                            .setMessage(
                                    "The backup is complete, but its snapshot is not removed; the job's log says why");
        };
    }

    /** Returns false, after logging a warning, if the removal fails. */
    private static boolean tryRemoveSnapshot(Method.FromSnapshot snapshot, JobMonitor monitor) {
        try {
            snapshot.remove();
            return true;
        } catch (IOException e) {
            monitor.warn(String.valueOf(e.getMessage()));
            return false;
        }
    }

    /** @param state gives the post-backup hook's {@code HOLDFAST_STATE} if the work succeeds */
    private JobTask withHooks(
            UUID id, BackupOrder order, String source, JobTask work, Function<Outcome.Builder, String> state) {
        if (order.getRunBefore().isEmpty() && order.getRunAfter().isEmpty()) {
            return work;
        }
        Duration timeout = Duration.ofSeconds(Math.max(1, order.getRunSeconds()));
        Map<String, String> environment = hookEnvironment(id, order, source);
        return monitor -> {
            acquireHookPermit(monitor);
            try {
                return runBetweenHooks(order, timeout, environment, work, state, monitor);
            } finally {
                hookPermit.release();
            }
        };
    }

    /** Serializes hooked backups, so that one's post-backup hook cannot unfreeze data that another is reading. */
    private void acquireHookPermit(JobMonitor monitor) throws IOException {
        try {
            while (!hookPermit.tryAcquire(200, TimeUnit.MILLISECONDS)) {
                monitor.checkCancelled();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("The agent is stopping", e);
        }
    }

    private Outcome.Builder runBetweenHooks(
            BackupOrder order,
            Duration timeout,
            Map<String, String> environment,
            JobTask work,
            Function<Outcome.Builder, String> state,
            JobMonitor monitor)
            throws IOException {
        Outcome.Builder outcome;
        try {
            if (!order.getRunBefore().isEmpty()) {
                hooks.run(order.getRunBefore(), timeout, environment, monitor, true);
            }
            outcome = work.perform(monitor);
        } catch (IOException | RuntimeException | Error e) {
            runPostHook(order.getRunAfter(), timeout, environment, "FAILED", monitor);
            throw e;
        }
        if (runPostHook(order.getRunAfter(), timeout, environment, state.apply(outcome), monitor)) {
            return outcome;
        }
        return markPostHookFailed(outcome, order).setWarnings(outcome.getWarnings() + 1);
    }

    private static Outcome.Builder markPostHookFailed(Outcome.Builder outcome, BackupOrder order) {
        return outcome.setState(Outcome.State.COMPLETED_WITH_WARNINGS)
                .setAfterFailed(true)
                .setMessage("The backup is complete, but program %s failed after it; the job's log says why"
                        .formatted(order.getRunAfter()));
    }

    /** Returns false, after logging a warning, if the hook fails. */
    private boolean runPostHook(
            String program, Duration timeout, Map<String, String> environment, String state, JobMonitor monitor) {
        if (program.isEmpty()) {
            return true;
        }
        Map<String, String> more = new HashMap<>(environment);
        more.put("HOLDFAST_STATE", state);
        try {
            hooks.run(program, timeout, more, monitor, false);
            return true;
        } catch (IOException e) {
            monitor.warn(String.valueOf(e.getMessage()));
            return false;
        }
    }

    /** Runs the post-backup hook of a backup that a crash interrupted, since a database may still be frozen. */
    private void runMissedPostHook(UUID job, BackupOrder order, String source) {
        JobMonitor monitor = new JobMonitor((level, who, what) -> log.warn("job {}: {}: {}", job, who, what));
        try {
            acquireHookPermit(monitor);
            try {
                Duration timeout = Duration.ofSeconds(Math.max(1, order.getRunSeconds()));
                Map<String, String> environment = hookEnvironment(job, order, source);
                var _ = runPostHook(order.getRunAfter(), timeout, environment, "FAILED", monitor);
                jobStateStore.markCleanedUp(job);
            } finally {
                hookPermit.release();
            }
        } catch (IOException e) {
            log.error("cleanup of job {} is retried at the next start", job, e);
        }
    }

    private static Map<String, String> hookEnvironment(UUID job, BackupOrder order, String source) {
        return Map.of(
                "HOLDFAST_JOB", job.toString(),
                "HOLDFAST_SOURCE", source,
                "HOLDFAST_LEVEL", order.getLevel());
    }

    private void runPendingCleanups() {
        jobStateStore.pendingCleanups().forEach((job, cleanup) -> {
            try {
                JobOrder order = JobOrder.parseFrom(cleanup);
                String source = Identifier.parse(order.getInput()).location();
                runMissedPostHook(job, order.getBackup(), source);
            } catch (InvalidProtocolBufferException | FormatException e) {
                log.error("the pending cleanup of job {} cannot be read", job, e);
            }
        });
    }
}
