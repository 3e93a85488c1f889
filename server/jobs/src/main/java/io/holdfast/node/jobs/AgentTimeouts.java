package io.holdfast.node.jobs;

import io.holdfast.agent.proto.v1.CancelRequest;
import io.holdfast.replication.state.JobState;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The leader's timeouts for the agent of one job: to stop when asked, and to report at all. An agent reports every 30 s, even
 * without progress. Times come from {@link System#nanoTime}. Thread-safe.
 */
final class AgentTimeouts {
    /** After this time, a job that was asked to stop is ended without its agent. Shorter than a switchover's wait for jobs. */
    static final Duration STOP = Duration.ofSeconds(25);

    /** An agent that has not reported for this long is assumed to have lost the job. */
    static final Duration SILENCE = Duration.ofMinutes(10);

    private long heard;
    private boolean onTheLine;
    private CancelRequest.@Nullable Reason reason;
    private long asked;

    AgentTimeouts(long now) {
        heard = now;
    }

    /**
     * The outcome of a job whose agent has timed out.
     *
     * @param state CANCELLED, CHECKPOINTED or FAILED
     * @param message shown to users
     */
    record Verdict(JobState state, String why) {}

    /** Restarts the silence timeout, because the agent has reported or is being called. */
    synchronized void heard(long now) {
        heard = now;
        onTheLine = true;
    }

    /** Suspends the silence timeout while there is no connection to the agent. */
    synchronized void hungUp() {
        onTheLine = false;
    }

    /** Starts the stop timeout at the first request. A cancellation overrides a checkpoint. */
    synchronized void asked(CancelRequest.Reason why, long now) {
        if (reason == null) {
            asked = now;
        }
        if (reason != CancelRequest.Reason.ON_REQUEST) {
            reason = why;
        }
    }

    synchronized boolean wasAsked() {
        return reason != null;
    }

    synchronized Optional<CancelRequest.Reason> reason() {
        return Optional.ofNullable(reason);
    }

    /** Returns the job's outcome if a timeout has expired. */
    synchronized Optional<Verdict> verdict(long now) {
        if (reason != null && now - asked > STOP.toNanos()) {
            return Optional.of(
                    new Verdict(
                            reason == CancelRequest.Reason.CHECKPOINT
                                    ? JobState.CHECKPOINTED
                                    : JobState.CANCELLED,
                            "The agent did not confirm within "
                                    + STOP.toSeconds()
                                    + " s that it has stopped: it may still be running."
                                    + " Its further results for this job are ignored"));
        }
        if (onTheLine && now - heard > SILENCE.toNanos()) {
            return Optional.of(
                    new Verdict(
                            JobState.FAILED,
                            "The agent has not reported for "
                                    + SILENCE.toMinutes()
                                    + " min. Check its machine and its log, then run the job again"));
        }
        return Optional.empty();
    }
}
