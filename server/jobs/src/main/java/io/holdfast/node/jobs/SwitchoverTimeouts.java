package io.holdfast.node.jobs;

import io.holdfast.node.api.Requests;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The time limits for the phases of a switchover.
 *
 * @param drain how long to wait for running jobs before asking them to stop
 * @param barrier how long the other site may take to catch up
 */
public record SwitchoverTimeouts(Duration drain, Duration barrier) {
    public static final SwitchoverTimeouts DEFAULT =
            new SwitchoverTimeouts(Duration.ofSeconds(60), Duration.ofSeconds(90));

    /** The switchover is aborted if a job has not ended this long after it was asked to stop. */
    public static final Duration STOP_TIMEOUT = Duration.ofSeconds(30);

    /** Allows for the remaining steps: epoch promises, a few log entries and an election. */
    public static final Duration HANDOVER_TIMEOUT = Duration.ofMinutes(2);

    /** Returns a request's timeouts, with {@link #DEFAULT} for omitted values. */
    public static SwitchoverTimeouts of(Requests.Switchover request) {
        return new SwitchoverTimeouts(
                secondsOrDefault(request.drainSeconds(), DEFAULT.drain),
                secondsOrDefault(request.barrierSeconds(), DEFAULT.barrier));
    }

    private static Duration secondsOrDefault(@Nullable Integer seconds, Duration fallback) {
        return seconds == null ? fallback : Duration.ofSeconds(seconds);
    }

    /** Returns the time within which a switchover completes or aborts. */
    public Duration total() {
        return drain.plus(STOP_TIMEOUT).plus(barrier).plus(HANDOVER_TIMEOUT);
    }
}
