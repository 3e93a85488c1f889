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
    private final JobStateStore book;
    private final Semaphore hooking = new Semaphore(1, true);

    /** Starts, in the background, the post-backup hooks of the backups that a crash interrupted. */
    HookedBackupRunner(HookRunner hooks, JobStateStore book) {
        this.hooks = hooks;
        this.book = book;
        if (!book.cutOff().isEmpty()) {
            Thread.ofPlatform().daemon().name("settle").start(this::settle);
        }
    }

    /** Encodes the post-backup hook to run if the agent crashes during this job; empty if there is none. */
    static byte[] owed(JobOrder order) {
        return order.getBackup().getRunAfter().isEmpty()
                ? new byte[0]
                : JobOrder.newBuilder()
                        .setInput(order.getInput())
                        .setBackup(
                                BackupOrder.newBuilder()
                                        .setLevel(order.getBackup().getLevel())
                                        .setRunAfter(order.getBackup().getRunAfter())
                                        .setRunSeconds(order.getBackup().getRunSeconds()))
                        .build()
                        .toByteArray();
    }

    /** Wraps a backup in the hooks that its order names. */
    JobTask with(UUID id, BackupOrder what, String source, JobTask work) {
        return with(id, what, source, work, outcome -> outcome.getState().name());
    }

    /** Returns a task that runs, in order: pre-backup hook, snapshot, post-backup hook, backup, snapshot removal. */
    JobTask withSnapshot(
            UUID id,
            BackupOrder what,
            String source,
            Method.FromSnapshot snapshot,
            JobTask reading) {
        JobTask taking =
                monitor -> {
                    snapshot.take(monitor);
                    return Outcome.newBuilder();
                };
        // Not COMPLETED, which could make the hook discard data that is not backed up yet.
        JobTask frozen = with(id, what, source, taking, _ -> "SNAPSHOT");
        return monitor -> {
            Outcome.Builder outcome;
            boolean removed;
            try {
                boolean afterFailed = frozen.perform(monitor).getAfterFailed();
                book.begin(id, new byte[0]); // the hook has run, so no cleanup is pending
                outcome = reading.perform(monitor);
                if (afterFailed) {
                    afterFailed(outcome, what);
                }
            } finally {
                removed = remove(snapshot, monitor);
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
    private static boolean remove(Method.FromSnapshot snapshot, JobMonitor monitor) {
        try {
            snapshot.remove();
            return true;
        } catch (IOException e) {
            monitor.warn(String.valueOf(e.getMessage()));
            return false;
        }
    }

    /** @param state gives the post-backup hook's {@code HOLDFAST_STATE} if the work succeeds */
    private JobTask with(
            UUID id,
            BackupOrder what,
            String source,
            JobTask work,
            Function<Outcome.Builder, String> state) {
        if (what.getRunBefore().isEmpty() && what.getRunAfter().isEmpty()) {
            return work;
        }
        Duration limit = Duration.ofSeconds(Math.max(1, what.getRunSeconds()));
        Map<String, String> tells = tells(id, what, source);
        return monitor -> {
            await(monitor);
            try {
                return perform(what, limit, tells, work, state, monitor);
            } finally {
                hooking.release();
            }
        };
    }

    /** Serializes hooked backups, so that one's post-backup hook cannot unfreeze data that another is reading. */
    private void await(JobMonitor monitor) throws IOException {
        try {
            while (!hooking.tryAcquire(200, TimeUnit.MILLISECONDS)) {
                monitor.checkCancelled();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("The agent is stopping", e);
        }
    }

    private Outcome.Builder perform(
            BackupOrder what,
            Duration limit,
            Map<String, String> tells,
            JobTask work,
            Function<Outcome.Builder, String> state,
            JobMonitor monitor)
            throws IOException {
        Outcome.Builder outcome;
        try {
            if (!what.getRunBefore().isEmpty()) {
                hooks.run(what.getRunBefore(), limit, tells, monitor, true);
            }
            outcome = work.perform(monitor);
        } catch (IOException | RuntimeException | Error e) {
            after(what.getRunAfter(), limit, tells, "FAILED", monitor);
            throw e;
        }
        if (after(what.getRunAfter(), limit, tells, state.apply(outcome), monitor)) {
            return outcome;
        }
        return afterFailed(outcome, what).setWarnings(outcome.getWarnings() + 1);
    }

    private static Outcome.Builder afterFailed(Outcome.Builder outcome, BackupOrder what) {
        return outcome.setState(Outcome.State.COMPLETED_WITH_WARNINGS)
                .setAfterFailed(true)
                .setMessage(
                        "The backup is complete, but program "
                                + what.getRunAfter()
                                + " failed after it; the job's log says why");
    }

    /** Returns false, after logging a warning, if the hook fails. */
    private boolean after(
            String program,
            Duration limit,
            Map<String, String> tells,
            String state,
            JobMonitor monitor) {
        if (program.isEmpty()) {
            return true;
        }
        Map<String, String> more = new HashMap<>(tells);
        more.put("HOLDFAST_STATE", state);
        try {
            hooks.run(program, limit, more, monitor, false);
            return true;
        } catch (IOException e) {
            monitor.warn(String.valueOf(e.getMessage()));
            return false;
        }
    }

    /** Runs the post-backup hook of a backup that a crash interrupted, since a database may still be frozen. */
    private void thaw(UUID job, BackupOrder order, String source) {
        JobMonitor monitor =
                new JobMonitor((level, who, what) -> log.warn("job {}: {}: {}", job, who, what));
        try {
            await(monitor);
            try {
                Duration limit = Duration.ofSeconds(Math.max(1, order.getRunSeconds()));
                Map<String, String> tells = tells(job, order, source);
                var _ = after(order.getRunAfter(), limit, tells, "FAILED", monitor);
                book.settled(job);
            } finally {
                hooking.release();
            }
        } catch (IOException e) {
            log.error("cleanup of job {} is retried at the next start", job, e);
        }
    }

    private static Map<String, String> tells(UUID job, BackupOrder order, String source) {
        return Map.of(
                "HOLDFAST_JOB", job.toString(),
                "HOLDFAST_SOURCE", source,
                "HOLDFAST_LEVEL", order.getLevel());
    }

    private void settle() {
        book.cutOff()
                .forEach((job, owed) -> {
                    try {
                        JobOrder order = JobOrder.parseFrom(owed);
                        String source = Identifier.parse(order.getInput()).location();
                        thaw(job, order.getBackup(), source);
                    } catch (InvalidProtocolBufferException | FormatException e) {
                        log.error("the pending cleanup of job {} cannot be read", job, e);
                    }
                });
    }
}
