package io.holdfast.node.jobs;

import com.google.common.cache.CacheBuilder;
import io.holdfast.agent.proto.v1.JobEvent;
import io.holdfast.agent.proto.v1.Outcome;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;

/** Collects what the command of an import reports, for the thread that follows its job. Thread-safe. */
public final class ImportTracker {
    private static final String SAYS = "The import says: ";
    private static final Duration SILENCE = Duration.ofMinutes(2);

    private final JobProgressTracker journal;

    /** An expiring cache, because a report may arrive before its job is followed, or after it has ended. */
    private final Map<UUID, Reports> byJob =
            CacheBuilder.newBuilder()
                    .expireAfterAccess(SILENCE.multipliedBy(5))
                    .<UUID, Reports>build()
                    .asMap();

    private static final class Reports {
        final BlockingQueue<Outcome> outcome = new ArrayBlockingQueue<>(1);
        volatile long heardNanos = System.nanoTime();
    }

    ImportTracker(JobProgressTracker journal) {
        this.journal = journal;
    }

    private Reports of(UUID job) {
        return byJob.computeIfAbsent(job, _ -> new Reports());
    }

    /** Records one event of an open import. Only the first outcome counts. */
    public void report(UUID job, JobEvent event) {
        of(job).heardNanos = System.nanoTime();
        switch (event.getEventCase()) {
            case PROGRESS -> journal.progress(job, AgentReportTruncator.brief(event.getProgress()));
            case LOG -> journal.line(job, AgentReportTruncator.brief(event.getLog(), SAYS));
            case OUTCOME -> {
                var _ =
                        of(job).outcome
                                .offer(
                                        AgentReportTruncator.brief(event.getOutcome(), SAYS)
                                                .toBuilder()
                                                .addAllImported(
                                                        event.getOutcome().getImportedList())
                                                .build());
            }
            case EVENT_NOT_SET -> {}
        }
    }

    /** Ends an import that has no outcome yet. Its command learns of it with its next report. */
    public void cancel(UUID job, String why) {
        var _ = of(job).outcome.offer(ended(Outcome.State.CANCELLED, why));
    }

    Outcome await(UUID job) throws InterruptedException {
        while (true) {
            Outcome outcome = of(job).outcome.poll(5, TimeUnit.SECONDS);
            if (outcome != null) {
                return outcome;
            }
            if (System.nanoTime() - of(job).heardNanos > SILENCE.toNanos()) {
                return ended(
                        Outcome.State.FAILED,
                        "The import command has stopped reporting; run it again");
            }
        }
    }

    private static Outcome ended(Outcome.State state, String message) {
        return Outcome.newBuilder().setState(state).setMessage(message).build();
    }
}
