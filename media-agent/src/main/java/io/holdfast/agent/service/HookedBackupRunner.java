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

    /** @param book says in which backups the agent has died: what they are owed is done now, in the background */
    HookedBackupRunner(HookRunner hooks, JobStateStore book) {
        this.hooks = hooks;
        this.book = book;
        if (!book.cutOff().isEmpty()) {
            Thread.ofPlatform().daemon().name("settle").start(this::settle);
        }
    }

    /** What has to be done when the agent dies in this job. */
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

    /** A backup with the programs that its order names. */
    JobTask with(UUID id, BackupOrder what, String source, JobTask work) {
        return with(id, what, source, work, outcome -> outcome.getState().name());
    }

    /** A backup in this order: the program before, the snapshot, the program after, the reading, the snapshot's removal. */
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
        // Not COMPLETED: a program that hears that may throw away what is not backed up yet.
        JobTask frozen = with(id, what, source, taking, _ -> "SNAPSHOT");
        return monitor -> {
            Outcome.Builder outcome;
            boolean removed;
            try {
                boolean afterFailed = frozen.perform(monitor).getAfterFailed();
                book.begin(id, new byte[0]); // nothing is owed any more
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

    /** @return whether all is well; else that is told */
    private static boolean remove(Method.FromSnapshot snapshot, JobMonitor monitor) {
        try {
            snapshot.remove();
            return true;
        } catch (IOException e) {
            monitor.warn(String.valueOf(e.getMessage()));
            return false;
        }
    }

    /** @param state what the program after it is told of work that has not failed */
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

    /** One at a time: what runs after one backup must not thaw what another one reads. */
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

    /** @return whether all is well; else that is told */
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

    /** What runs after a backup runs also when the agent had died in it: a database may stand frozen. */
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

    /** What runs after the backups in whose midst the agent died, before any other backup begins. */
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
