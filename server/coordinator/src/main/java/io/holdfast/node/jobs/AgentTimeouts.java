package io.holdfast.node.jobs;

import io.holdfast.agent.proto.v1.CancelRequest;
import io.holdfast.replication.state.JobState;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The leader's timeouts for the agent of one job: to stop when asked, and to report at all. An
 * agent tells its progress every 30 s, also where there is none. Times are of {@link System#nanoTime}.
 * Thread-safe.
 */
final class AgentTimeouts {
    /** A job that was asked to stop has ended by then, or ends without its agent; less than a move waits. */
    static final Duration STOP = Duration.ofSeconds(25);

    /** An agent that is ordered a job and has said nothing for so long has lost it. */
    static final Duration SILENCE = Duration.ofMinutes(10);

    private long heard;
    private boolean onTheLine;
    private CancelRequest.@Nullable Reason reason;
    private long asked;

    AgentTimeouts(long now) {
        heard = now;
    }

    /**
     * How a job ends without its agent.
     *
     * @param state CANCELLED, CHECKPOINTED or FAILED
     * @param why for people
     */
    record Verdict(JobState state, String why) {}

    /** The agent said something, or is called now. */
    synchronized void heard(long now) {
        heard = now;
        onTheLine = true;
    }

    /** Nobody listens to the agent: its silence is no news. */
    synchronized void hungUp() {
        onTheLine = false;
    }

    /** It was asked to stop the job. The first time counts; a cancellation wins over a checkpoint. */
    synchronized void asked(CancelRequest.Reason why, long now) {
        if (reason == null) {
            asked = now;
        }
        if (reason != CancelRequest.Reason.ON_REQUEST) {
            reason = why;
        }
    }

    /** Whether the agent was asked to stop the job. */
    synchronized boolean wasAsked() {
        return reason != null;
    }

    /** Why it was asked; empty when it was not. */
    synchronized Optional<CancelRequest.Reason> reason() {
        return Optional.ofNullable(reason);
    }

    /** How the job ends now without its agent; empty while that has time. */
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
