package io.holdfast.node.state;

import com.google.common.base.Preconditions;
import java.time.Duration;
import java.time.InstantSource;
import java.util.function.Function;

/**
 * A node's wall clock, and the waits that a test may shorten. Leases, elections and RPC deadlines are not among them: safety and
 * slow machines depend on those. Immutable.
 */
public final class Timing {
    /** The system clock and the production durations. */
    public static final Timing REAL = new Timing(InstantSource.system(), wait -> wait.defaultDuration);

    /** Waits in elapsed time, which moving the wall clock does not shorten. */
    public enum Wait {
        /** The upper limit of every pause that a background loop makes through {@link IdleBackoff}. */
        MAX_LOOP_PAUSE(60),
        /** How long an agent may be unreachable before its job fails. */
        AGENT_LOST(60),
        /** The period of the liveness probes of agents. */
        AGENT_PROBE(30),
        /** The period in which unneeded catalog rows are deleted. */
        CATALOG_SWEEP(60),
        /** The time without a leader before an alert. It outlasts an election or a switchover. */
        NO_LEADER_ALERT(20),
        /** The pause before a failed alert is sent again. It doubles with each failure. */
        ALERT_RETRY(10);

        private final Duration defaultDuration;

        Wait(int seconds) {
            defaultDuration = Duration.ofSeconds(seconds);
        }
    }

    private final InstantSource clock;
    private final Function<Wait, Duration> waits;

    private Timing(InstantSource clock, Function<Wait, Duration> waits) {
        this.clock = clock;
        this.waits = waits;
    }

    public InstantSource clock() {
        return clock;
    }

    public Duration durationOf(Wait wait) {
        return waits.apply(wait);
    }

    public Timing withClock(InstantSource other) {
        return new Timing(other, waits);
    }

    public Timing with(Wait wait, Duration length) {
        Preconditions.checkArgument(length.isPositive(), "%s must be positive: %s", wait, length);
        return new Timing(clock, asked -> asked == wait ? length : durationOf(asked));
    }
}
