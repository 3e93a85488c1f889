package io.holdfast.node.jobs;

import com.google.common.cache.CacheBuilder;
import io.holdfast.agent.proto.v1.JobEvent;
import io.holdfast.agent.proto.v1.Outcome;
import io.holdfast.replication.state.JobRecord;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;

/** Collects what the command of an import reports, for the thread that follows its job. Thread-safe. */
public final class ImportTracker implements JobExecutor {
    private static final String MESSAGE_PREFIX = "The import says: ";
    private static final Duration SILENCE_TIMEOUT = Duration.ofMinutes(2);

    private final JobProgressTracker progressTracker;

    /** An expiring cache, because a report may arrive before its job is followed, or after it has ended. */
    private final Map<UUID, Reports> reportsByJob = CacheBuilder.newBuilder()
            .expireAfterAccess(SILENCE_TIMEOUT.multipliedBy(5))
            .<UUID, Reports>build()
            .asMap();

    private static final class Reports {
        final BlockingQueue<Outcome> outcome = new ArrayBlockingQueue<>(1);
        volatile long lastReportNanos = System.nanoTime();
    }

    ImportTracker(JobProgressTracker progressTracker) {
        this.progressTracker = progressTracker;
    }

    private Reports reportsOf(UUID job) {
        return reportsByJob.computeIfAbsent(job, _ -> new Reports());
    }

    /** Records one event of an open import. Only the first outcome counts. */
    public void report(UUID job, JobEvent event) {
        reportsOf(job).lastReportNanos = System.nanoTime();
        switch (event.getEventCase()) {
            case PROGRESS -> progressTracker.recordProgress(job, AgentReportTruncator.truncate(event.getProgress()));
            case LOG -> progressTracker.appendLog(job, AgentReportTruncator.truncate(event.getLog(), MESSAGE_PREFIX));
            case OUTCOME -> {
                var _ = reportsOf(job)
                        .outcome
                        .offer(AgentReportTruncator.truncate(event.getOutcome(), MESSAGE_PREFIX).toBuilder()
                                .addAllImported(event.getOutcome().getImportedList())
                                .build());
            }
            case EVENT_NOT_SET -> {}
        }
    }

    /** Ends an import that has no outcome yet. Its command learns of it with its next report. */
    public void cancel(UUID job, String reason) {
        var _ = reportsOf(job).outcome.offer(outcome(Outcome.State.CANCELLED, reason));
    }

    @Override
    public Attempt attempt(JobRecord job, JobFollower follower) throws InterruptedException {
        return new Attempt.Ended(awaitOutcome(job.id()));
    }

    private Outcome awaitOutcome(UUID job) throws InterruptedException {
        while (true) {
            Outcome outcome = reportsOf(job).outcome.poll(5, TimeUnit.SECONDS);
            if (outcome != null) {
                return outcome;
            }
            if (System.nanoTime() - reportsOf(job).lastReportNanos > SILENCE_TIMEOUT.toNanos()) {
                return outcome(Outcome.State.FAILED, "The import command has stopped reporting; run it again");
            }
        }
    }

    private static Outcome outcome(Outcome.State state, String message) {
        return Outcome.newBuilder().setState(state).setMessage(message).build();
    }
}
