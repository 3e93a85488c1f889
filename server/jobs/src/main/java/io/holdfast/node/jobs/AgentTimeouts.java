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
    static final Duration STOP_TIMEOUT = Duration.ofSeconds(25);

    /** An agent that has not reported for this long is assumed to have lost the job. */
    static final Duration SILENCE_TIMEOUT = Duration.ofMinutes(10);

    private long lastContactNanos;
    private boolean connected;
    private CancelRequest.@Nullable Reason stopReason;
    private long stopRequestedNanos;

    AgentTimeouts(long nowNanos) {
        lastContactNanos = nowNanos;
    }

    /**
     * The outcome of a job whose agent has timed out.
     *
     * @param state CANCELLED, CHECKPOINTED or FAILED
     * @param message shown to users
     */
    record Verdict(JobState state, String message) {}

    /** Restarts the silence timeout, because the agent has reported or is being called. */
    synchronized void recordContact(long nowNanos) {
        lastContactNanos = nowNanos;
        connected = true;
    }

    /** Suspends the silence timeout while there is no connection to the agent. */
    synchronized void recordDisconnect() {
        connected = false;
    }

    /** Starts the stop timeout at the first request. A cancellation overrides a checkpoint. */
    synchronized void recordStopRequest(CancelRequest.Reason reason, long nowNanos) {
        if (stopReason == null) {
            stopRequestedNanos = nowNanos;
        }
        if (stopReason != CancelRequest.Reason.ON_REQUEST) {
            stopReason = reason;
        }
    }

    synchronized boolean isStopRequested() {
        return stopReason != null;
    }

    synchronized Optional<CancelRequest.Reason> requestedStopReason() {
        return Optional.ofNullable(stopReason);
    }

    /** Returns the job's outcome if a timeout has expired. */
    synchronized Optional<Verdict> verdictIfExpired(long nowNanos) {
        if (stopReason != null && nowNanos - stopRequestedNanos > STOP_TIMEOUT.toNanos()) {
            return Optional.of(new Verdict(
                    stopReason == CancelRequest.Reason.CHECKPOINT ? JobState.CHECKPOINTED : JobState.CANCELLED,
                    "The agent did not confirm within %s s that it has stopped: it may still be running. Its further results for this job are ignored"
                            .formatted(STOP_TIMEOUT.toSeconds())));
        }
        if (connected && nowNanos - lastContactNanos > SILENCE_TIMEOUT.toNanos()) {
            return Optional.of(new Verdict(
                    JobState.FAILED,
                    "The agent has not reported for %s min. Check its machine and its log, then run the job again"
                            .formatted(SILENCE_TIMEOUT.toMinutes())));
        }
        return Optional.empty();
    }
}
